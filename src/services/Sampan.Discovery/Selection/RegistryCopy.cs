namespace Sampan.Selection;

/// <summary>The contents of the file of <see cref="SavedRegistry"/>.</summary>
internal sealed class RegistryCopy
{
    /// <summary>The only format.</summary>
    public const int CurrentFormat = 1;

    /// <summary>The version of the format.</summary>
    public required int Format { get; init; }

    /// <summary>The endpoints from the settings. A developer's computer uses one file for several clusters.</summary>
    public required string[] Endpoints { get; init; }

    /// <summary>When the records were read.</summary>
    public required DateTimeOffset ReadAt { get; init; }

    /// <summary>The beginning of the keys, if the copy has all services there; otherwise null.</summary>
    public string? CompletePrefix { get; init; }

    /// <summary>The etcd keys and values of the instances, with their weights applied: 0 for a disabled one.</summary>
    public required Dictionary<string, string> Records { get; init; }
}
