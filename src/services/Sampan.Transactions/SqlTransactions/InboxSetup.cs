using System.Data.Common;

namespace Sampan.SqlTransactions;

/// <summary>
/// Creates the table of the inbox when the first statement of a call misses it. PostgreSQL aborts a transaction after
/// that failure, so the creation and the call each need another attempt. It is not thread-safe.
/// </summary>
internal sealed class InboxSetup(SqlDialect dialect)
{
    private readonly InboxTable _table = new(dialect);
    private bool _isTableMissing;
    private bool _wasTableCreated;
    private DbException? _nameInUse;

    /// <summary>Runs the first statements of an attempt, or creates the table instead.</summary>
    /// <param name="transaction">The transaction of the attempt.</param>
    /// <param name="enter">The statements. They return null if the application's code must run.</param>
    public async Task<InboxOutcome?> RunAsync(DbTransaction transaction, Func<Task<InboxOutcome?>> enter)
    {
        if (_isTableMissing && !_wasTableCreated)
        {
            _wasTableCreated = true;
            return await CreateTableAsync(transaction).ConfigureAwait(false);
        }

        try
        {
            return await enter().ConfigureAwait(false);
        }
        catch (DbException failure) when (!_wasTableCreated && dialect.IsTableMissing(failure))
        {
            _isTableMissing = true;
            return InboxOutcome.Again;
        }
        catch (DbException failure) when (_nameInUse is not null && dialect.IsTableMissing(failure))
        {
            throw _table.Unusable(_nameInUse);
        }
        catch (DbException failure) when (InboxTable.IsForbidden(failure))
        {
            throw _table.Unusable(failure);
        }
    }

    /// <summary>
    /// Notes that a later statement has missed the table. Returns whether the next attempt creates it.
    /// </summary>
    public bool TryNoteMissingTable()
    {
        _isTableMissing = true;
        return !_wasTableCreated;
    }

    private async Task<InboxOutcome> CreateTableAsync(DbTransaction transaction)
    {
        try
        {
            await _table.CreateAsync(transaction).ConfigureAwait(false);
            return new InboxOutcome(Answer: null, MustCommit: true);
        }
        catch (DbException failure) when (InboxTable.IsNameInUse(failure))
        {
            _nameInUse = failure;
            return InboxOutcome.Again;
        }
        catch (DbException failure) when (!failure.IsTransient)
        {
            throw _table.Unusable(failure);
        }
    }
}
