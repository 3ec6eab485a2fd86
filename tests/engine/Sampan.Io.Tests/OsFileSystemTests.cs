using System.Runtime.Versioning;
using Sampan.Testing.Files;

namespace Sampan.Io.Tests;

/// <summary>Tests that the files of the operating system behave like the simulated ones.</summary>
[SupportedOSPlatform("linux")]
public sealed class OsFileSystemTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly OsFileSystem _files = new();

    public static TheoryData<string> Cases => [.. FileSystemSuite.Names];

    [Theory]
    [MemberData(nameof(Cases))]
    public void It_passes_the_suite(string name) => new FileSystemSuite(_files, _folder.Path).Run(name);

    [Fact]
    public void Nobody_else_may_read_what_it_creates()
    {
        _files.CreateDirectory($"{_folder.Path}/d");
        _files.Open($"{_folder.Path}/d/f", FileOpenMode.CreateNew).Dispose();
        using var held = _files.TryLock($"{_folder.Path}/d/LOCK");

        Assert.Equal("rwx------", ModeOf($"{_folder.Path}/d"));
        Assert.Equal("rw-------", ModeOf($"{_folder.Path}/d/f"));
        Assert.Equal("rw-------", ModeOf($"{_folder.Path}/d/LOCK"));
    }

    /// <summary>The limit of ext4 is 16 TiB. Some other file systems allow this size.</summary>
    [Fact]
    public void A_file_above_the_size_limit_is_a_failure_of_the_file_system()
    {
        using var file = _files.Open($"{_folder.Path}/f", FileOpenMode.CreateNew);
        Assert.True(Record.Exception(() => file.Write(1L << 60, [1])) is null or FileSystemException);
        Assert.True(Record.Exception(() => file.SetLength(1L << 60)) is null or FileSystemException);
    }

    [Fact]
    public void Reserved_space_reads_as_zeros()
    {
        using var file = _files.Open($"{_folder.Path}/f", FileOpenMode.CreateNew);
        byte[] last = [1, 1];

        var isReserved = file.TryReserve(1 << 20);

        Assert.Equal(isReserved ? (1 << 20, 1) : (0, 0), (file.LengthBytes, file.Read((1 << 20) - 1, last)));
        Assert.Equal(isReserved, last[0] == 0);
    }

    [Fact]
    public void A_link_is_deleted_and_not_followed()
    {
        _files.CreateDirectory($"{_folder.Path}/kept");
        _files.Open($"{_folder.Path}/kept/f", FileOpenMode.CreateNew).Dispose();
        _files.CreateDirectory($"{_folder.Path}/d");
        Directory.CreateSymbolicLink($"{_folder.Path}/d/link", $"{_folder.Path}/kept");
        File.CreateSymbolicLink($"{_folder.Path}/d/dangling", $"{_folder.Path}/nowhere");

        _files.DeleteDirectory($"{_folder.Path}/d");

        Assert.Equal(["kept"], _files.List(_folder.Path));
        Assert.True(_files.FileExists($"{_folder.Path}/kept/f"));
    }

    [Fact]
    public void A_path_with_a_zero_byte_is_refused()
    {
        Assert.Throws<ArgumentException>(() => _files.DeleteFile($"{_folder.Path}/f\0g"));
        Assert.Throws<ArgumentException>(() => _files.CreateDirectory(string.Empty));
    }

    [Fact]
    public void A_closed_file_is_not_synced()
    {
        var file = _files.Open($"{_folder.Path}/f", FileOpenMode.CreateNew);
        file.Dispose();
        Assert.Throws<ObjectDisposedException>(file.SyncData);
        Assert.Throws<ObjectDisposedException>(() => file.Write(0, "x"u8));
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string ModeOf(string path)
    {
        var mode = (int)File.GetUnixFileMode(path);
        return string.Concat("rwxrwxrwx".Select((sign, i) => (mode & (1 << (8 - i))) != 0 ? sign : '-'));
    }
}
