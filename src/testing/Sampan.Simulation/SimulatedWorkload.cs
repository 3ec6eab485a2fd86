namespace Sampan.Simulation;

/// <summary>
/// Which state machine the groups replicate. All but <see cref="Registers"/> and <see cref="Commands"/> test Sampan
/// itself, and need <c>tests/Sampan.Simulation.Workloads</c>.
/// </summary>
internal enum SimulatedWorkload
{
    /// <summary>Registers with a hash of their history.</summary>
    Registers = 0,

    /// <summary>
    /// The same registers as keys of the etcd state machine, written by puts and transactions, with deletes and
    /// compactions in between.
    /// </summary>
    Etcd = 1,

    /// <summary>
    /// The registers beside typed commands, as programs with an embedded store propose them. Their callers have
    /// sessions and repeat commands, each of which must take effect once.
    /// </summary>
    Commands = 2,

    /// <summary>The registers beside etcd's state machine, whose clients hold leases, locks and elections.</summary>
    Leases = 3,

    /// <summary>
    /// The registers beside etcd's state machine, whose clients raise alarms, which the leaders send.
    /// </summary>
    Alarms = 4,

    /// <summary>
    /// The registers beside regions of a key-value store, whose clients write while its keys move between the groups.
    /// </summary>
    Regions = 5,

    /// <summary>
    /// The registers beside regions of the message queue, with producers that retry, consumers, delays and retention.
    /// </summary>
    Queue = 6,

    /// <summary>
    /// The registers beside the catalog of the message queue, whose leaders coordinate a changing consumer group.
    /// </summary>
    ConsumerGroups = 7,

    /// <summary>
    /// The registers beside regions whose keys move, with callers that write keys of several regions, crash and pause.
    /// </summary>
    Transactions = 8,
}
