namespace Sampan.Tidy.Tests.Core;

/// <summary>One row of the table of projects and their rights.</summary>
/// <param name="Name">The project's name without <c>Sampan.</c></param>
/// <param name="Kind">Selects the calls that are banned.</param>
/// <param name="MayReference">Projects it may reference, without <c>Sampan.</c></param>
/// <param name="FirstEventId">The first of its 1,000 log event IDs; 0 if it does not log.</param>
internal sealed record Project(
    string Name,
    ProjectKind Kind,
    IReadOnlyList<string> MayReference,
    int FirstEventId = 0)
{
    /// <summary>Packages it may reference besides the analyzers that every project gets.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>The namespace of its types; null if it is the name of the project.</summary>
    public string? Namespace { get; init; }

    /// <summary>Whether it may use ASP.NET Core.</summary>
    public bool IsWeb { get; init; }

    /// <summary>Whether locks are allowed in all its files (services and clients).</summary>
    public bool MayLock { get; init; }

    /// <summary>Whether it may use dependency injection and <c>IOptions</c>.</summary>
    public bool MayInject { get; init; }
}
