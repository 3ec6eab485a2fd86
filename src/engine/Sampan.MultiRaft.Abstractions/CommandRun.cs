namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// One attempt to append commands at consecutive indexes of one term. A leader appends all of them or none, so the
/// commands that are ever applied form a prefix of the run. One thread at a time changes it.
/// </summary>
/// <param name="commands">The commands, at least one. They must not change before the attempt has ended.</param>
/// <param name="term">The only term in which they may be appended; null for any.</param>
internal sealed class CommandRun(ReadOnlyMemory<byte>[] commands, ulong? term)
{
    /// <summary>The largest number of commands.</summary>
    public const int CommandsMax = 1024;

    /// <summary>The largest size of a run with several commands.</summary>
    public const int BytesMax = 256 * 1024;

    /// <summary>The commands. A channel can replace one by another form of it.</summary>
    public ReadOnlyMemory<byte>[] Commands => commands;

    /// <summary>The only term in which the commands may be appended; null for any.</summary>
    public ulong? Term => term;

    /// <summary>The result of each command. Read them only after the attempt has succeeded.</summary>
    public ReadOnlyMemory<byte>[] Results { get; } = new ReadOnlyMemory<byte>[commands.Length];

    /// <summary>
    /// Gets the term in which a leader has appended the run, if that is known before the results. It runs on a worker,
    /// so it must not block or run code of the application.
    /// </summary>
    public Action<CommandRun, ulong>? OnPlaced { get; init; }

    /// <summary>
    /// If the attempt has failed because of certain commands, the reason for each of them. The other commands can be
    /// sent again at once. Null for other failures.
    /// </summary>
    public RaftException?[]? Refusals { get; private set; }

    /// <summary>Whether <see cref="Place"/> was called.</summary>
    public bool WasPlaced { get; private set; }

    /// <summary>Reports that a leader has appended the run in a term.</summary>
    public void Place(ulong placedTerm)
    {
        WasPlaced = true;
        OnPlaced?.Invoke(this, placedTerm);
    }

    /// <summary>Records why a command cannot be appended. The attempt must then fail.</summary>
    public void Refuse(int position, RaftException reason)
    {
        Refusals ??= new RaftException?[commands.Length];
        Refusals[position] = reason;
    }

    /// <summary>Throws the first of the <see cref="Refusals"/>, if there is one.</summary>
    public void ThrowIfRefused()
    {
        if (Refusals?.First(refusal => refusal is not null) is { } first)
        {
            throw new RaftException(first.Code, RequestOutcome.NotApplied, first.Message);
        }
    }
}
