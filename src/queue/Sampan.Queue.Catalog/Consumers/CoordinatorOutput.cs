using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>What the host of a coordinator has to do. It handles and clears both lists after each call.</summary>
internal sealed class CoordinatorOutput
{
    /// <summary>Answers to send. Each request with a ticket gets exactly one.</summary>
    public List<ConsumerAnswer> Answers { get; } = [];

    /// <summary>Commands to propose, in any order, and to report to <see cref="ConsumerCoordinator.Saved"/>.</summary>
    public List<SaveMembership> Saves { get; } = [];
}
