namespace Sampan.Io.Tests;

/// <summary>Tests that the waits for a CPU are those of the process's own control group.</summary>
public sealed class CpuPressureTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("sampan-pressure-");

    [Theory]
    [InlineData("0::/\n", 7)]
    [InlineData("1:cpu:/\n0::/system.slice/sampan.service\n", 1_500_000)]
    [InlineData("0::/gone\n", 0)]
    [InlineData("1:cpu:/\n", 0)]
    public void The_control_group_decides(string groups, long microseconds)
    {
        Write("proc/self/cgroup", groups);
        Write("sys/fs/cgroup/cpu.pressure", "some avg10=0.00 total=7\nfull avg10=0.00 total=3\n");
        Write("sys/fs/cgroup/system.slice/sampan.service/cpu.pressure", "some avg10=1.25 total=1500000\n");

        Assert.Equal(TimeSpan.FromMicroseconds(microseconds), CpuPressure.ReadWaitTime(_root.FullName));
    }

    [Fact]
    public void Another_system_reports_no_waits() =>
        Assert.Equal(TimeSpan.Zero, CpuPressure.ReadWaitTime(_root.FullName));

    public void Dispose() => _root.Delete(recursive: true);

    private void Write(string path, string text)
    {
        var file = new FileInfo(Path.Combine(_root.FullName, path));
        file.Directory?.Create();
        File.WriteAllText(file.FullName, text);
    }
}
