using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace Sampan.SqlTransactions;

/// <summary>The code of a transaction has missed a change of an inbox row, or the table. It runs again.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the inbox creates it.")]
[SuppressMessage("Design", "CA1064", Justification = "Applications have no reason to catch it.")]
internal sealed class InboxChangedException(DbException? missingTable)
    : Exception("A row or the table of the inbox has changed. Retry the transaction.", missingTable);
