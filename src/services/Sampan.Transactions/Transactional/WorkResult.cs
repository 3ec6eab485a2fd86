namespace Sampan.Transactional;

/// <summary>What the code of a <see cref="UnitOfWork"/>, or the inbox, answers: it is done, or it is refused.</summary>
internal sealed class WorkResult
{
    /// <summary>The largest result that an inbox stores.</summary>
    public const int JsonBytesMax = 64 * 1024;

    private readonly Func<string>? _write;

    private WorkResult(string? refusal, Func<string>? write)
    {
        Refusal = refusal;
        _write = write;
    }

    /// <summary>The work has taken effect, now or earlier, and has no result.</summary>
    public static WorkResult Done { get; } = new(refusal: null, write: null);

    /// <summary>Why the work has no effect; null if it is done.</summary>
    public string? Refusal { get; }

    /// <summary>Whether the work has taken effect.</summary>
    public bool IsDone => Refusal is null;

    /// <summary>The work has no effect.</summary>
    public static WorkResult Refused(string reason) => new(reason, write: null);

    /// <summary>The work is done. Its result is written after the save, so it has the generated keys.</summary>
    public static WorkResult DoneWith(Func<string> write) => new(refusal: null, write);

    /// <summary>The work is done, and the inbox has this JSON of its result, if any.</summary>
    public static WorkResult Stored(string? json) => string.IsNullOrEmpty(json) ? Done : DoneWith(() => json);

    /// <summary>Returns the JSON of the result; null if there is none.</summary>
    public string? WriteJson() => _write?.Invoke();
}
