using Sampan.Base;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Groups;

/// <summary>State that the replicas of one group worker share. Only that worker accesses it.</summary>
internal sealed class WorkerShare
{
    private readonly long _undurableBytesMax;
    private long _undurableBytes;

    /// <summary>
    /// Creates the shared state of a group worker, counted from 0. The limits of the store are divided among the
    /// workers; the summary and the pool belong to the whole store.
    /// </summary>
    public WorkerShare(int worker, ContactSummary contacts, StoreOptions options, PendingRequestPool pool)
    {
        var workers = contacts.Workers;
        _undurableBytesMax = options.LogQueueBytesMax * 2 / workers;
        Caches = new EntryCaches(options.EntryCacheBytesMax / workers);
        ApplyBudget = new ApplyBudget(options.ApplyBytesMax / workers);
        Sequences = new ProposalSequences(worker, workers);
        Contacts = new StoreContacts(worker, contacts, options);
        Pool = pool;
        Worker = worker;
    }

    /// <summary>The number of the group worker.</summary>
    public int Worker { get; }

    /// <summary>Contact with the other stores, for groups that hibernate.</summary>
    public StoreContacts Contacts { get; }

    /// <summary>The replicas that the worker has to visit.</summary>
    public ReplicaSchedule Schedule { get; } = new();

    /// <summary>The cached entries of their logs.</summary>
    public EntryCaches Caches { get; }

    /// <summary>Limits the bytes that wait for their state machines.</summary>
    public ApplyBudget ApplyBudget { get; }

    /// <summary>
    /// Whether the disk is so far behind that entries of other stores are refused. They are committed without this
    /// store, and would fill its memory (I-50).
    /// </summary>
    public bool IsLogBehind => _undurableBytes > _undurableBytesMax;

    /// <summary>Whether the log has yet to write entries of its replicas.</summary>
    public bool IsWriting => _undurableBytes > 0;

    /// <summary>Adds to the bytes that are not durable; negative to subtract.</summary>
    public void GrowUndurable(long bytes) => _undurableBytes += bytes;

    /// <summary>Sequence numbers of its proposals.</summary>
    public ProposalSequences Sequences { get; }

    /// <summary>Memory for the payloads of its proposals.</summary>
    public ByteChunks Chunks { get; } = new();

    /// <summary>Reusable requests.</summary>
    public PendingRequestPool Pool { get; }
}
