using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Etcd.Machine;
using Sampan.Server.Stores;
using Sampan.Server.Tests.Fixture;

namespace Sampan.Server.Tests.Stores;

/// <summary>
/// Purpose: a store whose group failed stops and says why. The replica of a removed member is stopped too until it is
/// deleted, and this is no failure.
/// </summary>
public sealed class StoreWatchTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_group_that_failed_stops_the_store(bool isRemoved)
    {
        var machines = new EtcdMachineFactory(new EtcdMachineOptions { ClusterId = 1, MemberId = 1 });
        var watch = new StoreWatch(
            [new HostedGroup { Id = EtcdGroup.Id, Machines = machines }],
            new StoppedGroup { IsRemoved = isRemoved },
            quotaBytes: 1,
            TimeProvider.System,
            NullLogger.Instance);
        Assert.Equal(!isRemoved, watch.FindFailedGroup() is not null);
    }
}
