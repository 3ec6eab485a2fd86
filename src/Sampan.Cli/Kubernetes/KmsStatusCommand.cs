using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Kubernetes.Kms;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan kms status</c>: counts the secrets that each key protects.</summary>
internal static class KmsStatusCommand
{
    /// <summary>The command that makes Kubernetes encrypt all secrets with the current key.</summary>
    public const string Rewrite = "kubectl get secrets -A -o json | kubectl replace -f -";

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var prefix = new Option<string>("--prefix")
        {
            Description = "Where the API server stores the secrets.",
            HelpName = "/prefix/",
            DefaultValueFactory = _ => "/registry/secrets/",
        };
        var command = new ExplainedCommand(
            "status",
            "Counts the secrets that each key protects.",
            "The exit code is 1 until all secrets use the current key.")
        {
            prefix,
        };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var (output, below) = (parsed.InvocationConfiguration.Output, parsed.GetRequiredValue(prefix));

            // In this order, a concurrent rotation cannot make a key appear to be missing.
            var counts = await SecretCounts.ReadAsync(cluster.Connection, below, cancellation);
            var records = await KmsRecords.ReadAsync(cluster.Connection, cancellation);
            WriteTable(output, counts, records);
            var (code, advice) = Advise(counts, records.RequireCreated(), below);
            if (code == 0 && counts.Total == 0
                && !await IsOfApiServerAsync(cluster.Connection, below, cancellation))
            {
                code = Running.Failed;
                advice += " No API server uses this prefix; it must be the --etcd-prefix, followed by /secrets/.";
            }

            await Running.WriteLineAsync(output, advice);
            return code;
        }));
        return command;
    }

    // A new cluster can have no secrets, but it always has this namespace.
    private static async Task<bool> IsOfApiServerAsync(EtcdConnection store, string prefix, CancellationToken stop)
    {
        var parts = prefix.TrimEnd('/').Split('/');
        var key = $"{string.Join('/', parts[..^1])}/namespaces/default";
        return parts[^1] is "secrets"
            && (await store.ReadAsync(EtcdRange.Key(key), stop)).Find(key) is not null;
    }

    private static void WriteTable(TextWriter output, SecretCounts counts, KmsRecords records)
    {
        var table = Printing.Table("protection", "secrets");
        string[] current = records.CurrentId is { } currentId ? [currentId] : [];
        foreach (var id in current.Union(counts.ByKey.Keys, StringComparer.Ordinal))
        {
            var state = !records.Keys.ContainsKey(id) ? "not in the cluster"
                : current.Contains(id, StringComparer.Ordinal) ? "current"
                : "earlier";
            table.AddTexts($"key {id} ({state})", $"{counts.ByKey.GetValueOrDefault(id)}");
        }

        if (counts.Foreign > 0)
        {
            table.AddTexts("another provider", $"{counts.Foreign}");
        }

        table.AddTexts("not encrypted", $"{counts.Plain}");
        Printing.Console(output).Write(table);
    }

    private static (int Code, string Advice) Advise(SecretCounts counts, KmsRecords records, string prefix)
    {
        if (records.CurrentId is not { } current || !records.Keys.ContainsKey(current))
        {
            return (Running.Failed, "The cluster has no current key. Run `sampan kms rotate`.");
        }

        var done = counts.ByKey.GetValueOrDefault(current);
        if (done == counts.Total)
        {
            return (0, done > 0
                ? "All secrets use the current key."
                : $"There are no secrets below {PlainText.Name(prefix)} (--prefix).");
        }

        var advice = $"The current key protects {done} of {counts.Total} secrets. Rewrite them:\n  {Rewrite}";
        return (Running.Failed, counts.Plain == 0 ? advice : advice
            + "\nThen change the secrets that were not encrypted: their values stay on disks and in earlier backups.");
    }
}
