using System.Text;
using System.Text.Json;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Sessions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Passes the requests of administrators to the catalog. A command before the first topic makes the cluster create the
/// catalog and the queue regions, as a request of a Kafka client does.
/// </summary>
internal sealed class CatalogChannel(QueueStore queue, StoreHost host) : IGroupChannel
{
    private readonly LocalChannel _channel = new(CatalogAccess.Id, host);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (queue.Catalog.View is { Topics.Count: 0 } view)
        {
            // Without such a member, no queue region could have a leader.
            if (queue.Options.Address is null && view.Members.Count == 0)
            {
                throw new RaftException(
                    RaftErrorCode.InvalidRequest,
                    RequestOutcome.NotApplied,
                    "This member has no listen-kafka-address. Set it, or create the first topic through a member that "
                    + "has one.");
            }

            await queue.EnsureAsync(cancellation).ConfigureAwait(false);
            await queue.Placement.DemandAsync(cancellation).ConfigureAwait(false);
        }

        var change = FindTopicChange(command.Span);
        if (change is DeleteTopic deletion)
        {
            return await queue.Deletion
                .RunAsync(deletion, () => _channel.ProposeAsync(command, term, cancellation), cancellation)
                .ConfigureAwait(false);
        }

        if (change is not null
            && await queue.Settings.CheckAsync(change, cancellation).ConfigureAwait(false) is { } reason)
        {
            throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, reason);
        }

        return await _channel.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        _channel.ReadAsync(query, consistency, cancellation);

    private static ICommand<CatalogState, TopicResult>? FindTopicChange(ReadOnlySpan<byte> command)
    {
        var json = RequestFormat.TryReadCommand(command, out _) ? RequestFormat.NamedPartOf(command) : [];
        try
        {
            var types = CatalogJson.Default;
            return !RequestFormat.TryReadName(ref json, out var name) ? null : Encoding.UTF8.GetString(name) switch
            {
                "create-topic" => JsonSerializer.Deserialize(json, types.CreateTopic),
                "create-extended-topic" => JsonSerializer.Deserialize(json, types.CreateExtendedTopic),
                "change-settings" => JsonSerializer.Deserialize(json, types.ChangeSettings),
                "change-extended-settings" => JsonSerializer.Deserialize(json, types.ChangeExtendedSettings),
                "delete-topic" => JsonSerializer.Deserialize(json, types.DeleteTopic),
                _ => null,
            };
        }
        catch (JsonException)
        {
            // The catalog refuses the command.
            return null;
        }
    }
}
