namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Sets the address at which Kafka's clients reach a member. The result is the member's ID in Kafka's protocol, which
/// stays the same when the address changes.
/// </summary>
/// <param name="Store">The ID of the member's store.</param>
/// <param name="Host">The host, without brackets.</param>
/// <param name="Port">The port.</param>
internal sealed record SetMember(ulong Store, string Host, int Port) : ICommand<CatalogState, int>
{
    /// <inheritdoc/>
    public int Apply(CatalogState state, CommandContext context)
    {
        if (Host.Length is 0 or > 255 || Port is < 1 or > ushort.MaxValue)
        {
            throw new CommandException("the address of a member needs a host and a port from 1 to 65535");
        }

        if (state.NextKafkaId == 0)
        {
            // No client can have reached this catalog yet.
            state.FirstProducerId = NextProducerId.LowestAt(context.Time);
            foreach (var topic in state.Topics.Values.Where(IsRestored).ToArray())
            {
                state.Topics[topic.Name] = SavedTopics.Continue(topic, state.FirstProducerId, context.Time);
            }

            foreach (var group in state.Consumers.Groups.Values.Where(group => group.UsedAt == SavedGroup.AnyTime))
            {
                group.UsedAt = context.Time;
            }
        }

        var id = state.Members.TryGetValue(Store, out var known) ? known.KafkaId : state.NextKafkaId++;
        state.Members[Store] = new KafkaMember(Store, id, Host, Port);
        state.Version++;
        return id;
    }

    private static bool IsRestored(Topic topic) => topic.FirstProducerId == SavedTopics.AnyProducer;
}
