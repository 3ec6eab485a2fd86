using Sampan.Queue.Catalog;
using Sampan.Server.Health;

namespace Sampan.Server.Queue;

/// <summary>Compares the addresses that the members give to Kafka clients.</summary>
internal static class KafkaAddresses
{
    /// <summary>
    /// Returns a problem for each address of a member that another member advertises too, for any listener. Clients
    /// reach only one of the two, so the partitions that the other one leads accept no message.
    /// </summary>
    public static IEnumerable<Problem> FindShared(
        IReadOnlyList<KafkaMember> members, ulong self, Func<ulong, string> nameOf) =>
        from address in members.Where(one => one.Store == self).SelectMany(AddressesOf).Distinct(StringComparer.Ordinal)
        let others = members
            .Where(one => one.Store != self && AddressesOf(one).Contains(address, StringComparer.OrdinalIgnoreCase))
            .Select(one => nameOf(one.Store)).Order(StringComparer.Ordinal).ToArray()
        where others.Length > 0
        select new Problem(
            "kafka_address_shared",
            Severity.Critical,
            nameOf(self),
            $"Member {nameOf(self)} advertises the same Kafka address as {string.Join(", ", others)}: {address}. "
            + "Clients cannot reach the leaders of some partitions.",
            "Give each member its own advertise-kafka-address, and restart it.");

    private static IEnumerable<string> AddressesOf(KafkaMember member) =>
        [$"{member.Host}:{member.Port}", .. (member.Listeners ?? []).Select(one => $"{one.Host}:{one.Port}")];
}
