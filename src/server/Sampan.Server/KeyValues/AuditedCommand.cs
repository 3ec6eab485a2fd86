using System.Text;
using Sampan.Base;
using Sampan.Etcd.Users;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Format;
using Sampan.Regions;
using Sampan.Server.Queue;
using Sampan.Sessions;

namespace Sampan.Server.KeyValues;

/// <summary>A command for a group, as <see cref="AuditLog.Requested"/> takes it.</summary>
internal sealed record AuditedCommand(string Kind, string Subject, bool IsFrequent)
{
    /// <summary>Describes a client's command; null if it does not belong in the audit log.</summary>
    public static AuditedCommand? Of(GroupId group, ReadOnlyMemory<byte> command, CatalogAccess catalog)
    {
        // Only administrators send commands to these groups. All are logged, so that a new one cannot be forgotten.
        if (group == CatalogAccess.Id || group == RegionNumber.Placement)
        {
            var json = RequestFormat.TryReadCommand(command.Span, out _) ? RequestFormat.NamedPartOf(command.Span) : [];
            return RequestFormat.TryReadName(ref json, out var name)
                ? new(Encoding.UTF8.GetString(name), Encoding.UTF8.GetString(json), IsFrequent: false)
                : null;
        }

        if (QueuePart.Has(group))
        {
            return QueueCommands.KindOf(command.Span) == QueueCommandKind.Trim
                ? new("delete-messages", DescribeTrims(command.Span[1..], catalog.View), IsFrequent: true)
                : DescribeRemoval(command.Span, catalog.View) is { } one ? new("delete-messages", one, IsFrequent: true)
                : null;
        }

        var ranges = KeyValuePart.Has(group) ? RequestedKeys.DeletedRangesOf(command) : [];
        var keys = string.Join(
            ", ", ranges.Select(one => AuditLog.DescribeRange(one.Start.Span, one.IsUnbounded ? [] : one.End.Span)));
        return keys.Length > 0 ? new("delete-keys", keys, IsFrequent: true) : null;
    }

    // A move without a batch deletes a dead letter.
    private static string? DescribeRemoval(ReadOnlySpan<byte> command, CatalogView view)
    {
        var reader = ByteReader.OfSpan(command);
        var (kind, partition, _, end) = (reader.Byte(), reader.Partition(), reader.Int64(), reader.Int64());
        return kind == (byte)QueueCommandKind.Move && reader.IsComplete
            ? $"of {view.FindTopic(partition.Topic)?.Name}/{partition.Number} before offset {end}"
            : null;
    }

    private static string DescribeTrims(ReadOnlySpan<byte> trims, CatalogView view)
    {
        var parts = new List<string>();
        for (; trims.Length >= QueueCommands.TrimBytes; trims = trims[QueueCommands.TrimBytes..])
        {
            var reader = ByteReader.OfSpan(trims);
            var (partition, offset) = (reader.Partition(), reader.Int64());
            parts.Add($"of {view.FindTopic(partition.Topic)?.Name}/{partition.Number} before offset {offset}");
        }

        return string.Join(", ", parts);
    }
}
