using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>One handler of the application, without the types of its class and its messages. Any thread.</summary>
internal interface IHandlerCall
{
    /// <summary>The type as which it reads a message.</summary>
    Type Message { get; }

    /// <summary>The class.</summary>
    Type Handler { get; }

    /// <summary>The transaction that it needs; null if it is not transactional.</summary>
    HandlerTransaction? Transaction { get; }

    /// <summary>Its consumer group, if that has the name of the service; null if the group is stated.</summary>
    HandlerGroupName? Group => null;

    /// <summary>Calls the handler once in a scope.</summary>
    Task CallAsync(AttemptScope scope, Delivery delivery, CancellationToken stop);
}
