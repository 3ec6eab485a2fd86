using System.Text.Json;

namespace Sampan.Documents;

/// <summary>The value of a release's key. Format 1 has all values. Format 2 has changes instead.</summary>
internal sealed record StoredRelease
{
    /// <summary>The format of a release that has only changes.</summary>
    public const int ChangesFormat = 2;

    /// <summary>The format; null for format 1.</summary>
    public int? Format { get; init; }

    /// <summary>The main release from which it was made; 0 for the first one.</summary>
    public int Base { get; init; }

    /// <summary><see cref="Release.IsBaseRejected"/>; null instead of false.</summary>
    public bool? BaseRejected { get; init; }

    /// <summary>The administrator who published it.</summary>
    public string Author { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>When it was published.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>Why it was published.</summary>
    public string? Note { get; init; }

    /// <summary>The origin of the exported file whose import has made it; null if there is none.</summary>
    public string? Import { get; init; }

    /// <inheritdoc cref="Release.Shape"/>
    public string? Shape { get; init; }

    /// <summary>Format 1: all values.</summary>
    [MayContainNull]
    public IDictionary<string, string?>? Values { get; init; }

    /// <summary>Format 2: the changes.</summary>
    public ReleaseChanges? Changes { get; init; }

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, DocumentJson.Readable.StoredRelease);

    /// <summary>Returns why this cannot be the release with that number, or null.</summary>
    public string? FindProblem(int number) => (Format, Values, Changes) switch
    {
        (null, not null, null) => null,
        (null, _, _) => "its member values is missing or wrong",
        (ChangesFormat, null, { First: > 0 } changes) when changes.Previous < number && changes.First <= number => null,
        (ChangesFormat, _, _) => "its member changes is missing or wrong",
        _ => $"its format {Format} needs a later version of Sampan",
    };
}
