using Sampan.Queue.Catalog;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Hosting;

/// <summary>Decides whether the use of a missing topic creates it, for a caller that may create topics.</summary>
internal static class FirstUse
{
    /// <summary>The end of the <c>client.id</c> of a handler, whose registration declares its topic.</summary>
    public const string HandlerMark = "+handover";

    /// <summary>Returns why the topic is not created, or null if it is.</summary>
    /// <param name="name">The name of the topic.</param>
    /// <param name="wasRefused">Whether it is one of <see cref="CatalogState.RefusedTopics"/>.</param>
    /// <param name="wasDeleted">Whether it is one of <see cref="CatalogState.DeletedTopics"/>.</param>
    /// <param name="isHandler">Whether the caller is a handler.</param>
    public static string? FindObjection(string name, bool wasRefused, bool wasDeleted, bool isHandler)
    {
        if (wasRefused)
        {
            return $"the first use does not create the topic {name}, because a request to create it has failed: "
                + "correct that request, or run `sampan topics create`";
        }

        if (!wasDeleted || isHandler || IsAuxiliary(name))
        {
            return null;
        }

        return $"the topic {name} was deleted, so its use does not create it again: run `sampan topics create {name}`";
    }

    // No application declares these topics, and handlers cannot continue without them.
    private static bool IsAuxiliary(string name) =>
        DelayedTopic.Is(name) || Path.GetExtension(name) is Topic.DeadSuffix or Topic.RetrySuffix;
}
