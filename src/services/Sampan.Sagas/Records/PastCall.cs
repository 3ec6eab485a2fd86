using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>A step or an undo that is over, for the timeline of a saga. No decision depends on it.</summary>
internal sealed record PastCall
{
    /// <summary>The number of calls that a saga keeps. Older ones are dropped.</summary>
    public const int CountMax = 32;

    private const int ErrorBytesMax = 200;

    /// <summary>The step or the undo, such as <c>withdraw.undo</c>.</summary>
    [JsonRequired]
    public string Name { get; init; } = string.Empty;

    /// <summary>When it was over, in milliseconds after the start of the saga.</summary>
    public long Ms { get; init; }

    /// <summary>The calls that had failed before, on the instance that finished it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Retries { get; init; }

    /// <summary>Whether the saga has given it up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Failed { get; init; }

    /// <summary>Why it has failed, or else the last error before its success.</summary>
    public string? Error
    {
        get;
        init => field = value is null ? null : PlainText.Line(value, ErrorBytesMax, ErrorBytesMax);
    }

    /// <summary>The operator who has ended it.</summary>
    public string? By { get; init => field = value is null ? null : PlainText.Name(value); }
}
