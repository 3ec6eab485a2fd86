using System.Globalization;

namespace Sampan.Records;

/// <summary>The keys of the sagas with one name.</summary>
internal sealed class SagaKeys(string root, string name)
{
    /// <summary>What the names of sagas and steps may contain, for messages.</summary>
    public const string NameRule =
        "a name has only letters, digits, hyphens and underscores, and at most 50 characters";

    /// <summary>What an ID may contain, for messages.</summary>
    public const string IdRule = "an ID has 1 to 200 characters, without slashes and control characters";

    private const int NameLengthMax = 50;
    private const int IdLengthMax = 200;

    /// <summary>The beginning of all keys of the program.</summary>
    public string Root => root;

    /// <summary>The name.</summary>
    public string Name => name;

    /// <summary>The beginning of the open sagas.</summary>
    public string Open { get; } = $"{SagasOf(root)}{name}/open/";

    /// <summary>The beginning of the results.</summary>
    public string Ended { get; } = $"{SagasOf(root)}{name}/ended/";

    /// <summary>The beginning of the running instances.</summary>
    public string Instances { get; } = $"{SagasOf(root)}{name}/instances/";

    /// <summary>The beginning of the keys with which instances make their delayed start requests fail.</summary>
    public string Fences { get; } = $"{SagasOf(root)}{name}/fences/";

    /// <summary>The beginning of what operators request.</summary>
    public string Requests { get; } = $"{SagasOf(root)}{name}/requests/";

    /// <summary>The beginning of the signals that their sagas have not used yet.</summary>
    public string Signals { get; } = $"{SagasOf(root)}{name}/signals/";

    /// <summary>Changes when the cluster is restored from a backup.</summary>
    public string Restored { get; } = $"{root}/restored";

    /// <summary>The beginning of the keys of all sagas.</summary>
    public static string SagasOf(string root) => $"{root}/sagas/";

    /// <summary>Whether a text can be the name of a saga or a step. It is also part of the names of alarms.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_');

    /// <summary>Whether a text can be an ID.</summary>
    public static bool IsId(string text) => text.Length is > 0 and <= IdLengthMax
        && !text.Any(character => char.IsControl(character) || character == '/');

    /// <summary>How records name an instance: by its lease.</summary>
    public static string OwnerOf(long lease) => lease.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>The key of the signal for a step.</summary>
    public string SignalOf(string id, string step) => $"{Signals}{id}/{step}";
}
