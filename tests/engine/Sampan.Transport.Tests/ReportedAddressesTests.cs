using Sampan.Model;
using Sampan.Transport.Streams;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: a replaced store is not dialed at the address of its successor.</summary>
public sealed class ReportedAddressesTests
{
    [Fact]
    public void A_former_member_keeps_only_the_addresses_that_no_member_has()
    {
        var (old, successor, used) = (new StoreId(3), new StoreId(4), new Dictionary<StoreId, string>());
        var addresses = new ReportedAddresses("a:1", (store, all) => used[store] = string.Join(' ', all));
        addresses.Report(old, ["a:1", "c:1", "d:1"]);
        addresses.Report(successor, ["c:1"]);
        Assert.Equal("c:1 d:1", used[old]);

        addresses.SetMembers([new Member(new ReplicaId(4), successor) { Address = "c:1" }]);

        Assert.Equal(("d:1", "c:1"), (used[old], used[successor]));
    }
}
