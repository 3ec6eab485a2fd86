using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>Loses the connection at the first commit, before or after the database executes it.</summary>
internal sealed class FailingCommit(bool isCommitted) : DbTransactionInterceptor
{
    private bool _hasFailed;

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default)
    {
        Fail(isNow: !isCommitted);
        return ValueTask.FromResult(result);
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        Fail(isNow: isCommitted);
        return Task.CompletedTask;
    }

    private void Fail(bool isNow)
    {
        if (isNow && !_hasFailed)
        {
            _hasFailed = true;
            throw new NpgsqlException("The connection was lost.", new IOException());
        }
    }
}
