using System.Data.Common;

namespace Sampan.SqlTransactions;

/// <summary>The transaction of one attempt on a plain connection, whose code executes all statements itself.</summary>
internal sealed class ConnectionSession(DbTransaction transaction) : SqlSession(transaction);
