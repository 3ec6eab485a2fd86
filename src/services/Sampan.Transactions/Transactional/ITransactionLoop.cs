using System.Data;
using Sampan.Inbox;

namespace Sampan.Transactional;

/// <summary>
/// Runs the application's code in the transactions of one database. It is a keyed service, whose key is the type of the
/// database. Any thread.
/// </summary>
internal interface ITransactionLoop
{
    /// <summary>
    /// Returns the level that applies if the application states this one. Throws if it is not allowed.
    /// </summary>
    IsolationLevel Resolve(IsolationLevel stated);

    /// <summary>
    /// Returns the answer of the code, or the answer that the inbox has recorded for an earlier call.
    /// </summary>
    Task<WorkResult> RunAsync(UnitOfWork work, CancellationToken stop);

    /// <summary>
    /// Records a group in the inbox before its first message. Throws a <see cref="RenamedServiceException"/> if the
    /// inbox refuses it. It creates no table.
    /// </summary>
    Task RecordAsync(HandlerGroupName group, CancellationToken stop);
}
