using Sampan.Model;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Tests.Snapshots;

/// <summary>Tests that no needed snapshot is deleted, and that no unneeded one stays (I-31).</summary>
public sealed class SnapshotRegisterTests
{
    private static readonly GroupId _group = new(1);

    private readonly SnapshotRegister _register = new();

    [Fact]
    public void The_two_newest_marked_ones_are_kept()
    {
        Assert.Empty(Mark(10));
        Assert.Empty(Mark(20));
        Assert.Equal([At(10)], Mark(30));
        Assert.True(_register.IsHere(_group, At(20)));
        Assert.False(_register.IsHere(_group, At(10)));
    }

    [Fact]
    public void An_accepted_one_is_kept_until_it_is_installed_and_then_takes_the_place_of_all_older_ones()
    {
        Mark(10);
        Mark(20);
        Accept(30);
        Accept(40);
        Accept(50);
        Assert.Equal(3, _register.CountAccepted(_group));
        Assert.Equal([At(10), At(20)], _register.Installed(_group, At(30)));
        Assert.True(_register.IsHere(_group, At(40)));
        Assert.Equal([At(30)], _register.Installed(_group, At(40)));
        Assert.Equal([At(40)], _register.Installed(_group, At(50)));
        Assert.Equal(0, _register.CountAccepted(_group));
    }

    [Fact]
    public void The_previous_one_stays_while_a_kept_log_has_its_marker()
    {
        _register.Found(_group, At(10));
        _register.Found(_group, At(20));
        Accept(30);
        _register.KeptLog(_group, At(30));

        Assert.Equal([At(10)], _register.Installed(_group, At(30)));
    }

    /// <summary>
    /// This store took a snapshot at the same index, whose marker is not durable yet. Both are the same directory on
    /// disk.
    /// </summary>
    [Fact]
    public void A_refused_one_stays_if_it_was_also_taken_here()
    {
        _register.Written(_group, At(10));
        _register.Received(_group, At(10));
        Assert.False(_register.Refused(_group, At(10)));
        Assert.Empty(_register.Marked(_group, At(10)));
        Assert.True(_register.IsHere(_group, At(10)));
    }

    [Fact]
    public void One_that_is_received_beside_a_newer_one_outlasts_it_as_in_the_log()
    {
        _register.Found(_group, At(10));
        _register.Found(_group, At(20));
        _register.Accepted(_group, At(10));
        _register.KeptLog(_group, At(10));
        Assert.Empty(_register.Installed(_group, At(10)));
        Assert.Equal([At(20)], _register.Marked(_group, At(30)));
    }

    [Fact]
    public void One_that_was_overtaken_stays_if_it_was_also_received()
    {
        _register.Written(_group, At(10));
        Accept(10);
        Assert.False(_register.Overtaken(_group, At(10)));
        Assert.True(_register.IsHere(_group, At(10)));
    }

    [Fact]
    public void One_that_was_received_twice_stays_until_both_were_judged()
    {
        _register.Received(_group, At(10));
        _register.Received(_group, At(10));
        Assert.False(_register.Refused(_group, At(10)));
        Assert.True(_register.Refused(_group, At(10)));
    }

    [Fact]
    public void What_is_of_no_use_may_go()
    {
        _register.Written(_group, At(10));
        Assert.True(_register.Overtaken(_group, At(10)));
        _register.Received(_group, At(20));
        Assert.True(_register.Refused(_group, At(20)));
    }

    /// <summary>A later replica of the group may have a snapshot with the same name.</summary>
    [Fact]
    public void Nothing_that_is_said_of_a_former_replica_deletes_anything()
    {
        _register.Written(_group, At(10));
        _register.Received(_group, At(20));
        _register.Forget(_group);
        Assert.False(_register.Overtaken(_group, At(10)));
        Assert.False(_register.Refused(_group, At(20)));
    }

    private static LogId At(ulong index) => new(1, index);

    private IReadOnlyList<LogId> Mark(ulong index)
    {
        _register.Written(_group, At(index));
        return _register.Marked(_group, At(index));
    }

    private void Accept(ulong index)
    {
        _register.Received(_group, At(index));
        _register.Accepted(_group, At(index));
    }
}
