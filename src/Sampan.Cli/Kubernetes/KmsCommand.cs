using System.CommandLine;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Cli.Config;
using Sampan.Cli.Connections;
using Sampan.Kubernetes.Kms;
using Sampan.Secrets;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan kms</c>: the KMS v2 plug-in for Kubernetes, and the commands that manage its keys.</summary>
internal static class KmsCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var command = new ExplainedCommand(
            "kms",
            "Encrypts Kubernetes secrets at rest, as a KMS v2 plug-in.",
            """
            The keys are stored in the cluster that holds the data of Kubernetes, encrypted
            for readers. A reader is an RSA key: one for each control plane node, and one
            that you keep offline for recovery. Works with any etcd v3 server.
            See docs/operate/kubernetes-secrets.md.

            Examples:
              openssl genrsa -out node1.key 3072
              openssl rsa -in node1.key -pubout -out node1.pub
              sampan kms create node1.pub recovery.pub
              sampan kms serve --socket /run/sampan-kms/kms.sock --private-key node1.key
              sampan kms status
            """)
        {
            CreateKey(connection), Serve(connection), KmsStatusCommand.Create(connection), Rotate(connection),
            KmsReadersCommand.Create(connection),
        };
        connection.AddTo(command);
        return command;
    }

    /// <summary>Creates the argument for the files of readers.</summary>
    public static Argument<string[]> PublicKeys() => new("FILE")
    {
        Description = "Public keys in PEM format. Each reader is named after its file.",
        Arity = ArgumentArity.OneOrMore,
    };

    /// <summary>Creates the option for the private key of a reader. <c>--key</c> belongs to TLS.</summary>
    public static Option<string> PrivateKeyFile(string description) =>
        new("--private-key") { Description = description, HelpName = "path", Required = true };

    /// <summary>Prints a warning, if there is one.</summary>
    public static Task WarnAsync(ParseResult parsed, string? warning) => warning is null
        ? Task.CompletedTask
        : Running.WriteLineAsync(parsed.InvocationConfiguration.Error, $"{Running.Prefix}warning: {warning}");

    /// <summary>Reports a key that has replaced the current one.</summary>
    public static Task ReportRotationAsync(ParseResult parsed, string id, IReadOnlyList<SecretReader> readers) =>
        ReportKeyAsync(
            parsed,
            id,
            readers,
            $"API servers use it within a minute. After that, rewrite all secrets:\n  {KmsStatusCommand.Rewrite}");

    private static async Task ReportKeyAsync(
        ParseResult parsed, string id, IReadOnlyList<SecretReader> readers, string next)
    {
        await Running.WriteLineAsync(
            parsed.InvocationConfiguration.Output, $"Created the key {id} for {KmsRecords.NamesOf(readers)}.\n{next}");
        if (readers is [var only])
        {
            await WarnAsync(
                parsed,
                $"{only.Name} is the only reader. If its private key is lost, so are all secrets; add a recovery key "
                + "with `sampan kms readers add`.");
        }
    }

    private static Command CreateKey(ConnectionOptions connection)
    {
        var files = PublicKeys();
        var command = new Command("create", "Creates the first key, and encrypts it for the readers.") { files };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var readers = parsed.GetRequiredValue(files).Select(SecretReader.Load).ToList();
            var id = await new KmsEditor(cluster.Connection).CreateAsync(readers, cancellation);
            await ReportKeyAsync(parsed, id, readers, "Next, run `sampan kms serve` on each control plane node.");
            return 0;
        }));
        return command;
    }

    private static Command Rotate(ConnectionOptions connection)
    {
        var command = new Command("rotate", "Creates a new current key. Earlier keys stay readable.");
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            await SecretRisks.ConfirmReadersAsync(
                cluster.Connection, parsed.InvocationConfiguration.Error, cancellation);
            var (id, readers) = await new KmsEditor(cluster.Connection).RotateAsync(cancellation);
            await ReportRotationAsync(parsed, id, readers);
            return 0;
        }));
        return command;
    }

    private static ExplainedCommand Serve(ConnectionOptions connection)
    {
        var socket = new Option<string>("--socket")
        {
            Description = "The Unix socket that the API server connects to.",
            HelpName = "path",
            Required = true,
        };
        var (keyFile, metrics) = (PrivateKeyFile("The private key of this node's reader."), new MetricsOption());
        var command = new ExplainedCommand(
            "serve",
            "Runs the plug-in for the API server on this machine.",
            """
            Waits until the cluster answers, and then runs until Ctrl-C or SIGTERM. Only the
            same user and root can connect to the socket. Requires Linux.
            """)
        {
            socket, keyFile, metrics.Option,
        };
        command.SetAction(async (parsed, stop) =>
        {
            using var logs = Running.Logs(LogLevel.Information);
            return await connection.RunAsync(parsed, RunAsync, logs.CreateLogger("sampan"));

            async Task<int> RunAsync(ClusterAccess cluster)
            {
                using var key = PrivateKey.Load(parsed.GetRequiredValue(keyFile));
                await WarnAsync(parsed, key.Warning);
                var plugin = new KmsPlugin(cluster.Connection, key);
                await using (plugin)
                {
                    return await metrics.ServeAsync(parsed, logs, plugin.GetMetrics, plugin.GetProblem, async () =>
                    {
                        await plugin.RunAsync(parsed.GetRequiredValue(socket), logs, stop);
                        return 0;
                    });
                }
            }
        });
        return command;
    }
}
