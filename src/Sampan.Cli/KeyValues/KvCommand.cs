using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv</c>: reads and writes the key-value store.</summary>
internal static class KvCommand
{
    private const int ValueBytesMax = 1 << 20;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var command = new ExplainedCommand(
            "kv",
            "Reads and writes keys of the key-value store (not etcd keys).",
            """
            These keys are separate from the keys of the etcd API, and their data can be
            larger than memory. The output shows a byte that is not text as \x00, and a
            backslash as \\. Write keys in the same way.

            Examples:
              sampan kv put user/1 ada
              sampan kv scan user/
              sampan kv export keys.txt
            """)
        {
            Put(connection),
            Get(connection),
            ScanCommand.Create(connection),
            WatchCommand.Create(connection),
            Count(connection),
            Delete(connection),
            Add(connection),
            LoadCommand.Create(connection),
            ExportCommand.Create(connection),
            ImportCommand.Create(connection),
        };
        connection.AddTo(command);
        return command;
    }

    private static ExplainedCommand Put(ConnectionOptions connection)
    {
        var key = KeyArguments.Key();
        var value = new MayBeEmpty("VALUE")
        {
            Description = "The value. If omitted, it is read from standard input.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var file = new Option<string?>("--file") { Description = "Reads the value from a file.", HelpName = "path" };
        var ttl = Durations.Option("--ttl", "The time after which the key expires, such as 90s or 7d.");
        var command = new ExplainedCommand(
            "put",
            "Sets the value of a key.",
            """
            Examples:
              sampan kv put user/1 ada
              sampan kv put photo/1 --file ada.jpg
              sampan kv put code/ada 4711 --ttl 5m
              date | sampan kv put last-run
            """)
        {
            key, value, file, ttl,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(value) is { Tokens.Count: > 0 } && parsed.GetResult(file) is not null)
            {
                parsed.AddError("VALUE and --file cannot be used together.");
            }
        });
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var given = parsed.GetValue(file) is { } path ? await ReadAsync(path, cancellation)
                : parsed.GetValue(value) is { } text ? (Bytes)text
                : await ReadInputAsync(cancellation);
            if (given is not { } bytes || bytes.Length > ValueBytesMax)
            {
                return await Running.FailAsync(
                    parsed.InvocationConfiguration,
                    given is null
                        ? "VALUE is missing; write it after the key, or use a pipe or --file."
                        : $"VALUE is larger than the limit of {ValueBytesMax} bytes.");
            }

            var put = KeyWrite.Put(parsed.GetValue(key), bytes);
            put = parsed.GetValue(ttl) is { } life ? put.ExpireAfter(life) : put;
            var revision = (await store.WriteAsync([put], cancellation)).Revision;
            return await SayAsync(parsed, $"Revision {revision}");
        }));
        return command;
    }

    private static ExplainedCommand Get(ConnectionOptions connection)
    {
        var key = KeyArguments.Key();
        var file = new Option<string?>("--file")
        {
            Description = "Writes the raw bytes of the value to a file.",
            HelpName = "path",
        };
        var local = new LocalOption();
        var command = new ExplainedCommand(
            "get",
            "Shows the value of a key. Exits with 1 if the key does not exist.",
            """
            Examples:
              sampan kv get user/1
              sampan kv get photo/1 --file ada.jpg
            """)
        {
            key, file, local,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var wanted = parsed.GetValue(key);
            if (await store.GetAsync(wanted, local.Of(parsed), cancellation) is not { } found)
            {
                return await Running.FailAsync(
                    parsed.InvocationConfiguration, $"There is no key {KeyLine.Of(wanted)}.");
            }

            if (found.ExpiresAt is { } end)
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"Expires at {end:u}.");
            }

            if (parsed.GetValue(file) is not { } path)
            {
                return await SayAsync(parsed, KeyLine.Of(found.Value));
            }

            await File.WriteAllBytesAsync(path, found.Value.Memory, cancellation);
            return 0;
        }));
        return command;
    }

    private static ExplainedCommand Count(ConnectionOptions connection)
    {
        var prefix = KeyArguments.Prefix();
        var local = new LocalOption();
        var pages = new PageByPageOption();
        var command = new ExplainedCommand(
            "count",
            "Counts keys.",
            """
            Example:
              sampan kv count user/
            """)
        {
            prefix, local, pages,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var count = await store.CountAsync(parsed.GetValue(prefix), pages.Of(parsed, local), cancellation);
            return await SayAsync(parsed, count.ToString(CultureInfo.InvariantCulture));
        }));
        return command;
    }

    private static ExplainedCommand Delete(ConnectionOptions connection)
    {
        var key = KeyArguments.Key();
        var isPrefix = new Option<bool>("--prefix") { Description = "Deletes all keys that begin with KEY." };
        var command = new ExplainedCommand(
            "delete",
            "Deletes a key or a prefix, and prints the number of deleted keys.",
            """
            Examples:
              sampan kv delete user/1
              sampan kv delete user/ --prefix
            """)
        {
            key, isPrefix,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var wanted = parsed.GetValue(key);
            var deleted = parsed.GetValue(isPrefix)
                ? await store.DeleteRangeAsync(wanted, KeyEnds.Of(wanted), cancellation)
                : await store.DeleteAsync(wanted, cancellation) ? 1 : 0;
            return await SayAsync(parsed, KeyProgress.Count(deleted) + " deleted");
        }));
        return command;
    }

    private static ExplainedCommand Add(ConnectionOptions connection)
    {
        var key = KeyArguments.Key("The key that holds the number. A missing key counts as 0.");
        var number = new Argument<long>("N")
        {
            Description = "The amount to add; can be negative.",
            CustomParser = parsed =>
            {
                var text = parsed.Tokens[^1].Value;
                if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var added))
                {
                    parsed.AddError($"N is '{text}'; it must be a number, such as 5 or -5.");
                }

                return added;
            },
        };
        var command = new ExplainedCommand(
            "add",
            "Adds to the number in a key, and prints the sum.",
            """
            Example:
              sampan kv add stock/7 -1
            """)
        {
            key, number,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var sum = await store.AddAsync(parsed.GetValue(key), parsed.GetValue(number), cancellation);
            return await SayAsync(parsed, sum.ToString(CultureInfo.InvariantCulture));
        }));
        return command;
    }

    private static async Task<int> SayAsync(ParseResult parsed, string line)
    {
        await parsed.InvocationConfiguration.Output.WriteLineAsync(line);
        return 0;
    }

    private static async Task<Bytes?> ReadAsync(string path, CancellationToken cancellation)
    {
        var file = File.OpenRead(path);
        await using (file)
        {
            return await ReadAsync(file, cancellation);
        }
    }

    private static async Task<Bytes?> ReadInputAsync(CancellationToken cancellation)
    {
        if (!Console.IsInputRedirected)
        {
            return null;
        }

        var input = Console.OpenStandardInput();
        await using (input)
        {
            return await ReadAsync(input, cancellation);
        }
    }

    // Reads at most one byte more than a value can have.
    private static async Task<Bytes?> ReadAsync(Stream from, CancellationToken cancellation)
    {
        var bytes = new byte[ValueBytesMax + 1];
        var count = await from.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        return (Bytes)bytes.AsMemory(0, count).ToArray();
    }
}
