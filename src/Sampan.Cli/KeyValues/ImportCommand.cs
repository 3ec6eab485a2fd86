using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Regions;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv import</c>: checks an <see cref="ExportFile"/>, and then writes it to the store.</summary>
internal static class ImportCommand
{
    private const int WritesMax = 64;

    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create(ConnectionOptions connection)
    {
        var path = new Argument<string>("FILE")
        {
            Description = "A file that `export` wrote, or the output of `scan`.",
        };
        var rules = new Option<bool>("--rules")
        {
            Description = "Applies the placement rules of the file even if the store already has keys.",
        };
        var command = new ExplainedCommand(
            "import",
            "Imports keys and values from a file.",
            """
            The file is checked first, so a damaged file changes nothing. Keys that are not
            in the file are kept. After you import an export, revisions and fencing tokens
            are higher than in the exported store. An empty store also gets the placement
            rules of the file. If the import is interrupted, you can safely run it again.

            If the store has never been written and the file has numbers, the import counts
            as a restore, and sequences continue at the time. Otherwise, a sequence in the
            file continues at its exported value, and all other sequences are unchanged.

            Example:
              sampan kv import keys.txt
            """)
        {
            path, rules,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var console = parsed.InvocationConfiguration;
            using var file = new ExportFile(parsed.GetValue(path) ?? string.Empty);
            file.Check(cancellation);
            if (file.IsComplete)
            {
                await RestoreAsync(client, file, parsed.GetValue(rules), console.Error, cancellation);
            }
            else
            {
                await console.Error.WriteLineAsync(
                    $"{parsed.GetValue(path)} has no last line with the number of keys, so it may be incomplete."
                    + (file.HasExpiry ? null : " Its keys never expire; `kv scan --with-expiry` keeps expiry times."));
            }

            var progress = new KeyProgress(console.Error, file.Keys, _time);
            await progress.ShowAsync(BulkKeyWriter.RunAsync(
                client.KeyValues(), file.Read().ToAsyncEnumerable(), WritesMax, progress, _time, cancellation));
            await console.Output.WriteLineAsync($"Wrote {progress}.");
            return 0;
        }));
        return command;
    }

    // Users who may only write keys can still import the keys.
    private static async Task RestoreAsync(
        SampanClient client, ExportFile file, bool setsRules, TextWriter warnings, CancellationToken cancellation)
    {
        try
        {
            // This needs the role root. Other users would not find all regions.
            await PlacementAccess.GroupOf(client).ReadAsync(new ListRules(), cancellation);

            // An unused store that gets sequences replaces their store, which can have continued after the export.
            var highest = await client.KeyValues().Revisions.ReadHighestAsync(cancellation);
            var begin = new BeginImport { Revision = highest == 0 && file.HasNumbers ? null : highest };
            await PlacementAccess.GroupOf(client).ProposeAsync(begin, cancellation);

            // As after a recovery, the time in microseconds is also above the revisions that followed the export.
            var now = (ulong)Math.Max(0, (_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / 10);
            await client.KeyValues().Revisions.RaiseAsync(Math.Max(file.Revision, now), cancellation);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            await warnings.WriteLineAsync(
                "Revisions are not raised, so fencing tokens can be lower than in the exported store, and no rules are "
                + "set: both need the role root.",
                CancellationToken.None);
            return;
        }

        if (file.Rules.Count > 0)
        {
            await SetRulesAsync(client, file.Rules, setsRules, warnings, cancellation);
        }
    }

    private static async Task SetRulesAsync(
        SampanClient client,
        IReadOnlyList<PlacementRule> rules,
        bool isRequested,
        TextWriter warnings,
        CancellationToken cancellation)
    {
        var placement = await PlacementAccess.OpenAsync(client, cancellation);
        var present = await placement.ReadAsync(new ListRules(), cancellation);
        var missing = rules.ExceptBy(present.Select(RuleLine.Of), RuleLine.Of, StringComparer.Ordinal).ToArray();

        // A file from a test cluster must not reduce the copies of keys that are in use.
        if (missing.Length > 0 && !isRequested
            && await client.KeyValues().ScanAsync(default, default(Bytes), ReadConsistency.PageByPage, cancellation)
                .AnyAsync(cancellation))
        {
            await warnings.WriteLineAsync(
                "The file has other rules than the store. They are not set, because the store has keys; --rules sets "
                + "them.",
                CancellationToken.None);
            return;
        }

        foreach (var rule in missing)
        {
            if (await TrySetAsync(rule) is not { } problem)
            {
                continue;
            }

            // The keys of a write must stay together also in a cluster with other zones.
            var plain = new PlacementRule
            {
                Prefix = rule.Prefix,
                Voters = rule.Voters,
                Learners = rule.Learners,
                KeepTogether = rule.KeepTogether,
                Inherited = rule.Inherited,
            };
            var outcome = await TrySetAsync(plain) is null ? "set without its zones" : "not set";
            await warnings.WriteLineAsync(
                $"The rule of {RuleCommand.TextOf(rule.Prefix)} is {outcome}: {PlainText.Line(problem)}.",
                CancellationToken.None);
        }

        async Task<string?> TrySetAsync(PlacementRule rule)
        {
            try
            {
                await placement.SetRuleAsync(rule, cancellation);
                return null;
            }
            catch (CommandException refusal)
            {
                return refusal.Message;
            }
        }
    }
}
