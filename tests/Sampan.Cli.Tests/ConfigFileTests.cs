using System.Diagnostics;
using System.Text;
using Sampan.Cli.Config;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: the settings file can be a pipe, and the program can be stopped while it waits for data.</summary>
public sealed class ConfigFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_first_wish_ends_a_server_that_waits_for_its_settings()
    {
        var pipe = Path.Combine(_folder, "settings.json");
        using (var mkfifo = Process.Start("mkfifo", pipe))
        {
            await mkfifo.WaitForExitAsync();
        }

        using var stop = new CancellationTokenSource();
        var run = CommandRun.OfAsync(["server", "--config-file", pipe], stop.Token);
        await stop.CancelAsync();
        Assert.Equal(new CommandRun(0, string.Empty, string.Empty), await run);

        // This releases the thread that reads the pipe.
        await File.WriteAllTextAsync(pipe, "{}");
    }

    /// <summary>With quadratic time, this file takes half an hour.</summary>
    [Fact]
    public async Task A_file_with_many_values_is_read_whole()
    {
        var path = Path.Combine(_folder, "many.json");
        var values = Enumerable.Range(0, 200_000).Select(number => $"\"{number}\":{number}");
        await File.WriteAllTextAsync(path, $"{{\"Empty\":{{}},\"A\":{{{string.Join(',', values)}}}}}");
        var read = ConfigFile.Read(path).Values;
        Assert.Equal(200_001, read.Count);
        Assert.Contains(new KeyValuePair<string, string?>("A:7", "7"), read);
    }

    /// <summary>The rules are those of the settings file: the text is read as it was written, or refused.</summary>
    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    public async Task A_file_to_import_is_in_utf8_or_has_a_byte_order_mark(string encoding, bool hasMark)
    {
        var path = Path.Combine(_folder, "shop.json");
        const string Text = "{\r\n  // \u4e2d\u6587\r\n  \"Greeting\": \"\u4f60\u597d\",\r\n}\r\n";
        var used = Encoding.GetEncoding(encoding);
        await File.WriteAllBytesAsync(path, [.. hasMark ? used.GetPreamble() : [], .. used.GetBytes(Text)]);
        Assert.Equal([new("Greeting", "\u4f60\u597d")], ConfigFile.Read(path).Values);
    }

    [Fact]
    public async Task A_file_to_import_in_a_code_page_is_refused()
    {
        var path = Path.Combine(_folder, "shop.json");
        await File.WriteAllBytesAsync(path, [.. "{\n\"Greeting\": \""u8, 0xC4, 0xE3, 0xBA, 0xC3, .. "\"}"u8]);
        Assert.Equal(
            $"{path}: line 2 is not valid UTF-8; save the file as UTF-8.",
            Record.Exception(() => ConfigFile.Read(path).Values)?.Message);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Settings_are_read_from_a_pipe()
    {
        var pipe = Path.Combine(_folder, "settings.json");
        using (var mkfifo = Process.Start("mkfifo", pipe))
        {
            await mkfifo.WaitForExitAsync();
        }

        var run = CommandRun.OfAsync("server", "--config-file", pipe);
        await File.WriteAllTextAsync(pipe, """{"heartbeat-interval": "often"}""");
        Assert.Contains("heartbeat-interval in ", (await run).Error, StringComparison.Ordinal);
    }
}
