using Sampan.Json;

namespace Sampan.Guarding;

/// <summary>What the guard of a state needs from its store.</summary>
internal interface IGuardHost
{
    /// <summary>Logs a problem.</summary>
    void Report(string problem, Exception? cause = null);

    /// <summary>Replaces the stored <see cref="AppliedRecord"/>. An urgent one is synced soon.</summary>
    void Save(ReadOnlySpan<byte> record, bool isUrgent);

    /// <summary>An event has been raised.</summary>
    void OnTrustChanged(TrustStatus before, TrustStatus after, TrustActions actions);

    /// <summary>Runs long work on another thread.</summary>
    void RunAside(Action work);

    /// <summary>Whether the store can afford to hash so many bytes of JSON before it answers.</summary>
    bool MaySpend(long bytes);

    /// <summary>Whether another member has told another shape of this command.</summary>
    bool HasOtherShape(StoredType command);

    /// <summary>The facts or the state of the replica have changed, so jobs may have work for it.</summary>
    void OnChanged();
}
