using System.Data;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>The database and the isolation level of a handler.</summary>
internal sealed record HandlerTransaction(ITransactionLoop Loop, IsolationLevel Isolation);
