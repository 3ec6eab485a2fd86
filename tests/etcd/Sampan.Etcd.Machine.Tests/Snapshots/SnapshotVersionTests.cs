using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Machine.Tests.Snapshots;

/// <summary>Purpose: members of different versions can exchange snapshots, or report why they cannot.</summary>
public sealed class SnapshotVersionTests
{
    // The snapshot of one put as the first version wrote it. Members with that version cannot install any other format.
    private const string First =
        "534D504554434401" // SMPETCD, version 1
        + "0200000000000000" + "FFFFFFFFFFFFFFFF" + "00000000" // revision 2, never compacted, no members
        + "01" + "01000000" + "21000000" + "61" // a live version of the key a
        + "0200000000000000" + "0200000000000000" + "0100000000000000" + "0000000000000000" + "31"
        + "FF" + "0100000000000000";

    // The same with a lease to which the key is attached, in the first version with leases.
    private const string FirstWithLease =
        "534D504554434401" + "0200000000000000" + "FFFFFFFFFFFFFFFF" + "00000000"
        + "01" + "01000000" + "21000000" + "61"
        + "0200000000000000" + "0200000000000000" + "0100000000000000" + "BC0A000000000000" + "31"
        + "FF" + "0100000000000000";

    private const string FirstLeases =
        "534D504C45415301" // SMPLEAS, version 1
        + "0100000000000000" // one lease
        + "BC0A000000000000" + "3C00000000000000" + "0100000000000000"; // abc, 60 s, granted at index 1

    private const int VersionAt = 7;

    [Fact]
    public void The_bytes_are_those_of_the_first_version()
    {
        var machine = new MachineUnderTest();
        machine.Put("a", "1");
        var snapshot = machine.Snapshot();
        Assert.Equal(First, Convert.ToHexString(snapshot.Bytes));
        Assert.Equal("etcd", Assert.Single(snapshot.Files).Name);
    }

    [Fact]
    public void Leases_are_in_a_file_of_their_own_with_the_bytes_of_its_first_version()
    {
        var machine = new MachineUnderTest();
        machine.Grant(0xabc, 60);
        machine.Put("a", "1", lease: 0xabc);
        var snapshot = machine.Snapshot();
        Assert.Equal(FirstWithLease, Convert.ToHexString(snapshot.Bytes));
        Assert.Equal(FirstLeases, Convert.ToHexString(snapshot.Leases));

        var installed = new MachineUnderTest();
        installed.Install(
            new MemorySnapshotFile(Convert.FromHexString(FirstWithLease), Convert.FromHexString(FirstLeases)));
        Assert.Equal(["a"], installed.KeysOf(0xabc) ?? []);
        machine.Revoke(0xabc);
        Assert.Equal(["etcd"], machine.Snapshot().Files.Select(file => file.Name));
    }

    [Theory]
    [InlineData(VersionAt, 0)] // the version
    [InlineData(8, 2)] // the number of leases
    [InlineData(16, 0xBD)] // the ID, which the key names
    [InlineData(30, 1)] // the time to live
    public void Damaged_leases_are_refused(int position, byte value)
    {
        var leases = Convert.FromHexString(FirstLeases);
        leases[position] = value;
        Assert.Throws<StorageDamagedException>(() => new MachineUnderTest().Install(
            new MemorySnapshotFile(Convert.FromHexString(FirstWithLease), leases)));
    }

    [Fact]
    public void A_file_that_is_marked_as_optional_is_skipped()
    {
        var machine = new MachineUnderTest();
        machine.Install(new MemorySnapshotFile(Convert.FromHexString(First)) { MoreFiles = ["optional-notes"] });
        Assert.Equal(1, machine.Count());
    }

    [Fact]
    public void A_file_that_is_not_known_is_refused_before_anything_changes()
    {
        var machine = new MachineUnderTest();
        machine.Put("old", "1");
        var failure = Assert.Throws<NotSupportedException>(() => machine.Install(
            new MemorySnapshotFile(Convert.FromHexString(First)) { MoreFiles = ["users"] }));
        Assert.Contains("newer version", failure.Message, StringComparison.Ordinal);
        Assert.Contains("the file \"users\"", failure.Message, StringComparison.Ordinal);
        Assert.Equal("old=1 of 1", machine.Range(new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("old") }));
    }

    [Fact]
    public void A_later_format_is_refused_as_that_and_not_as_damage()
    {
        var bytes = Convert.FromHexString(First);
        bytes[VersionAt] = 2;
        var failure = Assert.Throws<NotSupportedException>(
            () => new MachineUnderTest().Install(new MemorySnapshotFile(bytes)));
        Assert.Contains("has format 2", failure.Message, StringComparison.Ordinal);
        Assert.Contains("reads format 1", failure.Message, StringComparison.Ordinal);

        bytes[VersionAt] = 0;
        Assert.Throws<StorageDamagedException>(() => new MachineUnderTest().Install(new MemorySnapshotFile(bytes)));
    }
}
