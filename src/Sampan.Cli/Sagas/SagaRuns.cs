using System.CommandLine;
using Sampan.Cli.Connections;
using Sampan.Operations.Sagas;
using Sampan.Persistence;

namespace Sampan.Cli.Sagas;

/// <summary>Runs the commands for sagas, which use both the etcd keys and the key-value store.</summary>
internal static class SagaRuns
{
    /// <summary>Runs a command, which returns the exit code. Reports why it failed.</summary>
    public static Task<int> RunSagasAsync(
        this ConnectionOptions connection, ParseResult parsed, Func<SagaReader, Task<int>> run) =>
        connection.RunAsync(parsed, cluster => connection.RunStoreAsync(
            parsed, store => run(new SagaReader(cluster, new ClusterStorage(store)))));
}
