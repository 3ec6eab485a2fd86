using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// The state that a group replicates. Every replica applies the same commands in the same order, and must reach the
/// same state and the same results. So the implementation must not use a clock, randomness, or the order of unordered
/// containers. <see cref="ApplyContext.TimeTicks"/> is the time.
/// </summary>
/// <remarks>
/// <para>
/// Threads: one worker calls <see cref="Apply"/>, <see cref="Read"/>, <see cref="BeginSnapshot"/> and
/// <see cref="Install"/>, never at the same time. Other threads use the result of <see cref="BeginSnapshot"/> and the
/// views passed to <see cref="ReadContext"/> while more commands are applied, so both must be frozen. The
/// thread can change between two calls, and the state machines of different groups can run at the same time.
/// </para>
/// <para>
/// Durability: commands are durable in the logs of a quorum before they are applied. An in-memory state machine starts
/// empty with <see cref="AppliedIndex"/> 0. <see cref="Install"/> and replay rebuild it. A durable state machine stores
/// its applied index in the same atomic write as its data. After a crash it may be behind the log, but never ahead of
/// its own data. Example: commands 1, 2 and 3 are applied, the data of 1 and 2 is on disk, then the power fails. At the
/// next start, the state machine must report 2, and receives command 3 again.
/// </para>
/// <para>
/// Failures: an exception of <see cref="Apply"/>, <see cref="BeginSnapshot"/>, <see cref="Install"/> or the writer of a
/// snapshot stops this group on this store, because its state can no longer be trusted. The status shows the reason,
/// and other groups are not affected. An exception of <see cref="Read"/> only fails that read, because a read changes
/// nothing. If the store's own disk fails while the state machine reads or writes a snapshot, this is not a failure of
/// the state machine: a full disk only aborts the snapshot, and any other disk failure stops the store. A command that
/// cannot be executed is not a failure either: its result reports the error.
/// </para>
/// </remarks>
public interface IStateMachine
{
    /// <summary>
    /// The last index whose effects are durable on this store; 0 for an in-memory state machine. Read once, at start.
    /// </summary>
    ulong AppliedIndex { get; }

    /// <summary>
    /// Applies all commands, by ascending index, and returns their number. After the call, everything up to
    /// <see cref="ApplyContext.LastIndex"/> counts as applied. This index can be above the last command, because
    /// internal entries of the protocol are not passed. No command is passed twice, so a state machine that returns
    /// early would lose the remaining ones. Therefore a lower return value stops this group on this store, like an
    /// exception.
    /// </summary>
    int Apply(ApplyContext context, ReadOnlySpan<Command> commands);

    /// <summary>
    /// Answers a query on the current state, which includes everything up to the read's index. The answer is either a
    /// value or a frozen view, which the caller reads and disposes. A read must not change the state. An exception only
    /// fails this read.
    /// </summary>
    void Read(ReadContext context, ReadOnlyMemory<byte> query);

    /// <summary>
    /// Freezes the current state for a snapshot or a backup, which is written while more commands are applied. Several
    /// frozen states can be in use at the same time.
    /// </summary>
    ISnapshotWriter BeginSnapshot();

    /// <summary>Replaces the whole state with a snapshot. After a failure, the group stays stopped.</summary>
    void Install(ISnapshotSource snapshot);
}
