namespace Sampan.Guard;

/// <summary>What the guard of a state needs from its store. The thread that applies commands calls it.</summary>
internal interface IGuardHost
{
    /// <summary>Logs a problem.</summary>
    void Report(string problem);

    /// <summary>Replaces the stored <see cref="AppliedRecord"/>. An urgent one is synced soon.</summary>
    void Save(ReadOnlySpan<byte> record, bool isUrgent);

    /// <summary>The replica has stopped serving, and needs the other replicas to decide.</summary>
    void OnDoubt();

    /// <summary>Runs long work on another thread.</summary>
    void RunAside(Action work);

    /// <summary>Whether the store can afford to hash so many bytes of JSON before it answers.</summary>
    bool MaySpend(long bytes);
}
