namespace Sampan.Tidy.Tests.Core;

/// <summary>
/// The projects and their rights, as the tests check them; CONTRIBUTING.md explains the table. A new project gets
/// its row here first.
/// </summary>
internal static class ProjectTable
{
    private const string Protobuf = "Google.Protobuf";
    private const string Workloads = "Simulation.Workloads";

    // Programs that embed a store name one namespace.
    private const string Embedded = "Sampan";

    // The official client and what it needs.
    private static readonly string[] _grpcClient = ["Grpc.Net.Client", "Grpc.Core.Api", "Grpc.Net.Common"];

    /// <summary>All projects that may be in <c>src</c>.</summary>
    public static IReadOnlyList<Project> All { get; } =
    [
        new("Base", ProjectKind.Pure, []),
        new("Protocol", ProjectKind.Async, []) { Packages = [Protobuf, "Grpc.Tools"] },
        new("Model", ProjectKind.Pure, ["Base"]),
        new("Engine", ProjectKind.Pure, ["Base"]),
        new("Linearizability", ProjectKind.Pure, ["Base"]),
        new("Io", ProjectKind.Io, ["Base"], FirstEventId: 1000),
        new("Grpc", ProjectKind.Async, [], FirstEventId: 2000)
        {
            Packages = [Protobuf, "Grpc.Tools"], IsWeb = true, MayLock = true,
        },
        new("RocksDb", ProjectKind.Io, ["Base", "Engine", "Io"]) { Packages = ["RocksDB"] },
        new("Raft", ProjectKind.Pure, ["Base", "Model"]),
        new("Mvcc", ProjectKind.Pure, ["Base", "Engine"]),
        new("MultiRaft.Abstractions", ProjectKind.Worker, ["Base", "Model"]),
        new("MultiRaft", ProjectKind.Worker, ["Base", "Model", "Raft", "MultiRaft.Abstractions"], FirstEventId: 3000),
        new("Storage", ProjectKind.Worker, ["Base", "Model", "Io", "MultiRaft.Abstractions"], FirstEventId: 4000),
        new("Transport", ProjectKind.Async, ["Base", "Model", "MultiRaft.Abstractions"], FirstEventId: 5000)
        {
            MayLock = true,
        },
        new(
            "Etcd.Machine",
            ProjectKind.Pure,
            ["Base", "Model", "Mvcc", "MultiRaft.Abstractions", "Protocol"]) { Packages = [Protobuf] },
        new(
            "Etcd.Runtime",
            ProjectKind.Async,
            ["Base", "Model", "Mvcc", "MultiRaft.Abstractions", "Protocol", "Etcd.Machine"])
        {
            Packages = [Protobuf], MayLock = true,
        },
        new(
            "Etcd",
            ProjectKind.Async,
            [
                "Base", "Model", "Engine", "Mvcc", "MultiRaft.Abstractions", "Protocol", "Etcd.Machine", "Etcd.Runtime",
                "Grpc",
            ],
            FirstEventId: 6000)
        {
            Packages = [Protobuf, "BCrypt.Net-Next", "Microsoft.IdentityModel.JsonWebTokens"],
            IsWeb = true,
            MayLock = true,
        },
        new(
            "Store",
            ProjectKind.Worker,
            ["Base", "Model", "Io", "Raft", "MultiRaft.Abstractions", "MultiRaft", "Storage"],
            FirstEventId: 7000),
        new("Analyzers", ProjectKind.Async, []) { Packages = ["Microsoft.CodeAnalysis.CSharp"] },
        new("Commands", ProjectKind.Async, ["Analyzers", "Base", "Model", "MultiRaft.Abstractions"])
        {
            Namespace = Embedded,
            MayLock = true,
        },
        new("Sqlite", ProjectKind.Io, ["Commands"]) { Namespace = Embedded, Packages = ["Microsoft.Data.Sqlite"] },
        new("Rocks", ProjectKind.Io, ["Base", "Commands", "Engine", "RocksDb"]) { Namespace = Embedded },
        new("Placement", ProjectKind.Pure, ["Base", "Commands", "Model"]),
        new(
            "Regions.Machine",
            ProjectKind.Pure,
            ["Base", "Commands", "Engine", "Model", "MultiRaft.Abstractions", "Placement"]),
        new(
            "KeyValues",
            ProjectKind.Async,
            ["Base", "Commands", "Model", "MultiRaft.Abstractions", "Placement", "Regions.Machine"])
        {
            Namespace = Embedded,
            MayLock = true,
        },
        new(
            "Embedding",
            ProjectKind.Async,
            [
                "Base", "Commands", "Io", "Model", "MultiRaft", "MultiRaft.Abstractions", "Raft", "Storage", "Store",
                "Transport",
            ],
            FirstEventId: 10000)
        {
            Namespace = Embedded,
            MayLock = true,
        },
        new(
            "Regions",
            ProjectKind.Async,
            [
                "Base", "Commands", "Embedding", "Engine", "Io", "KeyValues", "Model", "MultiRaft.Abstractions",
                "Placement", "Regions.Machine", "RocksDb", "Storage", "Store", "Transport",
            ])
        {
            Namespace = Embedded, MayLock = true,
        },
        new(
            "Queue.Catalog",
            ProjectKind.Pure,
            ["Base", "Commands", "Model"]),
        new(
            "Queue.Machine",
            ProjectKind.Worker,
            ["Base", "Io", "Model", "MultiRaft.Abstractions"])
        {
            // Fetches read the files on their own threads, so that they do not delay commands.
            MayLock = true,
        },
        new(
            "Queue",
            ProjectKind.Async,
            [
                "Base", "Commands", "Embedding", "Io", "Model", "MultiRaft.Abstractions", "Placement", "Queue.Catalog",
                "Queue.Machine", "Regions", "Regions.Machine",
            ],
            FirstEventId: 22000)
        {
            IsWeb = true, MayLock = true,
            Packages = ["K4os.Compression.LZ4.Streams", "Snappier", "ZstdSharp.Port"],
        },
        new(
            "Hosting",
            ProjectKind.Async,
            ["Base", "Embedding", "Commands", "MultiRaft.Abstractions", "Model", "Io"],
            FirstEventId: 11000)
        {
            Namespace = Embedded,
            Packages = ["Microsoft.Extensions.Diagnostics.HealthChecks"],
            MayLock = true,
            MayInject = true,
        },
        new("Wire", ProjectKind.Async, [])
        {
            Packages = [Protobuf, "Grpc.Core.Api", "Grpc.Tools"],
        },
        new(
            "Answers",
            ProjectKind.Async,
            ["Base", "Commands", "Embedding", "KeyValues", "Model", "MultiRaft.Abstractions", "Wire"])
        {
            Packages = [Protobuf],
        },
        new(
            "AspNetCore",
            ProjectKind.Async,
            ["Answers", "Base", "Commands", "Embedding", "KeyValues", "Model", "MultiRaft.Abstractions", "Wire"],
            FirstEventId: 25000)
        {
            Namespace = Embedded,
            Packages = [Protobuf, "Grpc.AspNetCore"],
            IsWeb = true,
            MayInject = true,
        },
        new(
            "Client",
            ProjectKind.Async,
            ["Base", "Commands", "KeyValues", "Model", "MultiRaft.Abstractions", "Regions.Machine", "Wire"],
            FirstEventId: 27000)
        {
            Namespace = Embedded,
            Packages =
                [Protobuf, .. _grpcClient, "Grpc.Net.ClientFactory"],
            MayLock = true,
            MayInject = true,
        },
        new("EtcdClient", ProjectKind.Async, ["Base", "Commands", "Io", "Protocol"], FirstEventId: 12000)
        {
            Namespace = Embedded,
            Packages = [Protobuf, "Grpc.Net.Client"],
            MayLock = true,
            MayInject = true,
        },
        new("Alarms", ProjectKind.Async, ["Base", "EtcdClient", "Locks"], FirstEventId: 19000)
        {
            Namespace = Embedded,
            MayLock = true,
            MayInject = true,
        },
        new("Configuration", ProjectKind.Async, ["Base", "EtcdClient", "Io"], FirstEventId: 13000)
        {
            Namespace = Embedded,
            Packages =
            [
                "Microsoft.Extensions.Configuration", "Microsoft.Extensions.Configuration.Binder",
                "Microsoft.Extensions.Diagnostics.HealthChecks",
            ],
            MayLock = true,
            MayInject = true,
        },
        new("Npgsql", ProjectKind.Async, ["Base", "Commands", "Configuration", "EtcdClient", "Io"], FirstEventId: 21000)
        {
            Namespace = Embedded,
            Packages = ["Npgsql", "System.IO.Hashing"],
            MayLock = true,
            MayInject = true,
        },
        new("Npgsql.EntityFrameworkCore", ProjectKind.Async, ["EtcdClient", "Npgsql"])
        {
            Namespace = Embedded,
            Packages = ["Microsoft.EntityFrameworkCore.Relational", "Npgsql.EntityFrameworkCore.PostgreSQL"],
            MayInject = true,
        },
        new(
            "Npgsql.Moves",
            ProjectKind.Async,
            ["Base", "Configuration", "EtcdClient", "Io", "Npgsql"],
            FirstEventId: 9000)
        {
            Packages = ["Npgsql"],
        },
        new("Locks", ProjectKind.Async, ["Commands", "EtcdClient"], FirstEventId: 14000)
        {
            Namespace = Embedded,
            Packages = ["DistributedLock.Core"],
            MayLock = true,
            MayInject = true,
        },
        new("Discovery", ProjectKind.Async, ["Base", "EtcdClient", "Protocol"], FirstEventId: 15000)
        {
            Namespace = Embedded,
            Packages = ["Grpc.Net.Client", "Microsoft.Extensions.ServiceDiscovery"],
            IsWeb = true,
            MayLock = true,
            MayInject = true,
        },
        new("Discovery.Server", ProjectKind.Async, ["EtcdClient", "Protocol", "Transport"], FirstEventId: 17000)
        {
            IsWeb = true, MayLock = true,
        },
        new("Quartz", ProjectKind.Async, ["Alarms", "Base", "Commands", "EtcdClient"], FirstEventId: 16000)
        {
            Namespace = Embedded,
            Packages = ["Microsoft.Extensions.Diagnostics.HealthChecks", "Quartz"],
            MayLock = true,
            MayInject = true,
        },
        new(
            "RateLimiting",
            ProjectKind.Async,
            ["Base", "Client", "Commands", "EtcdClient", "KeyValues", "Locks", "MultiRaft.Abstractions"],
            FirstEventId: 18000)
        {
            Namespace = Embedded,
            Packages = ["DistributedLock.Core"],
            IsWeb = true,
            MayLock = true,
            MayInject = true,
        },
        new(
            "Transactions",
            ProjectKind.Async,
            ["Alarms", "Base", "Commands", "EtcdClient", "KeyValues", "MultiRaft.Abstractions"],
            FirstEventId: 28000)
        {
            Namespace = Embedded, IsWeb = true, MayLock = true, MayInject = true,
        },
        new("Transactions.EntityFrameworkCore", ProjectKind.Async, ["Commands", "EtcdClient", "Transactions"])
        {
            Namespace = Embedded,
            Packages = ["Microsoft.EntityFrameworkCore.Relational"],
            IsWeb = true,
            MayInject = true,
        },
        new(
            "Sagas",
            ProjectKind.Async,
            [
                "Alarms", "Base", "Client", "Commands", "EtcdClient", "KeyValues", "MultiRaft.Abstractions",
                "Regions.Machine", "Transactions",
            ],
            FirstEventId: 20000)
        {
            Namespace = Embedded,
            IsWeb = true,
            MayLock = true,
            MayInject = true,
        },
        new("Sagas.Dtm", ProjectKind.Async, ["EtcdClient", "Sagas"])
        {
            Namespace = Embedded, IsWeb = true, MayInject = true,
        },
        new(
            "Messages",
            ProjectKind.Async,
            [
                "Alarms", "Base", "Commands", "EtcdClient", "KeyValues", "MultiRaft.Abstractions", "Sagas",
                "Transactions",
            ],
            FirstEventId: 24000)
        {
            Namespace = Embedded, Packages = ["Confluent.Kafka"], IsWeb = true, MayLock = true, MayInject = true,
        },
        new("Messages.EntityFrameworkCore", ProjectKind.Async, ["Messages", "Transactions.EntityFrameworkCore"]),
        new(
            "Services",
            ProjectKind.Async,
            ["Base", "Client", "Configuration", "Discovery", "EtcdClient", "Locks"])
        {
            Namespace = Embedded,
            Packages =
            [
                "Grpc.Net.ClientFactory",
                "Microsoft.Extensions.Http.Resilience", "OpenTelemetry.Exporter.OpenTelemetryProtocol",
                "OpenTelemetry.Instrumentation.AspNetCore",
            ],
            IsWeb = true,
            MayInject = true,
        },
        new(
            "Kubernetes",
            ProjectKind.Async,
            ["Alarms", "Base", "Configuration", "EtcdClient", "Grpc", "Io", "Locks", "Protocol"],
            FirstEventId: 23000)
        {
            Packages = [Protobuf, "Grpc.Tools", "YamlDotNet"], IsWeb = true, MayLock = true,
        },
        new("Operations", ProjectKind.Async, ["Alarms", "Base", "Configuration", "EtcdClient", "Protocol", "Sagas"])
        {
            Packages = [Protobuf], IsWeb = true,
        },
        new("Testing", ProjectKind.Async, ["Base", "Model", "Io", "MultiRaft.Abstractions", "Engine"])
        {
            MayLock = true,
        },
        new(
            "Server",
            ProjectKind.Async,
            [
                "Store", "Transport", "Etcd", "Etcd.Machine", "Etcd.Runtime", "Grpc", "Protocol", "Engine", "Io",
                "Raft", "MultiRaft", "Storage", "MultiRaft.Abstractions", "Model", "Base", "Discovery.Server", "Mvcc",
                "Commands", "Embedding", "Alarms", "KeyValues", "Placement", "Regions", "Answers", "Wire",
                "Queue.Catalog", "Queue.Machine", "Queue", "Operations", "EtcdClient", "Sagas",
            ],
            FirstEventId: 8000)
        {
            Packages = [Protobuf, "YamlDotNet"], IsWeb = true, MayLock = true, MayInject = true,
        },
        new(
            "Simulation",
            ProjectKind.Worker,
            [
                "Store", "Testing", "Linearizability", "Base", "Model", "Io", "Raft", "Commands",
                "MultiRaft.Abstractions", "MultiRaft", "Storage",
            ]),
        new(
            Workloads,
            ProjectKind.Worker,
            [
                "Store", "Testing", "Linearizability", "Etcd.Machine", "Etcd.Runtime", "Base", "Model", "Io", "Raft",
                "Commands", "MultiRaft.Abstractions", "MultiRaft", "Storage", "Engine", "Mvcc", "Protocol", "Alarms",
                "EtcdClient", "KeyValues", "Placement", "Regions", "Regions.Machine", "Queue.Catalog", "Queue.Machine",
                "Simulation",
            ]) { Namespace = "Sampan.Simulation" },
        new(
            "ClusterTesting",
            ProjectKind.Async,
            ["Base", "Commands", "Embedding", "Io", "Model", "MultiRaft.Abstractions", "Simulation"])
        {
            Namespace = Embedded, MayLock = true,
        },
        new(
            "Cli",
            ProjectKind.Async,
            [
                "Client", "Commands", "Configuration", "Embedding", "EtcdClient", "Server", "Grpc", "Protocol",
                "Storage", "Io", "Etcd.Machine", "Mvcc", "Engine", "MultiRaft.Abstractions", "Model", "Base",
                "Discovery.Server", "Quartz", "Alarms", "Sagas", "KeyValues", "Placement", "Npgsql", "Npgsql.Moves",
                "Transactions",
                "Regions", "Regions.Machine", "Transport", "Operations",
                "Kubernetes", "Queue.Catalog", "Queue.Machine", "Queue",
            ],
            FirstEventId: 9000)
        {
            Packages =
            [
                Protobuf, .. _grpcClient, "System.CommandLine", "Spectre.Console",
                "OpenTelemetry.Exporter.OpenTelemetryProtocol", "OpenTelemetry.Instrumentation.AspNetCore",
            ],
            IsWeb = true,
            MayLock = true,
        },
        new("Aspire.Hosting", ProjectKind.Async, ["Cli"])
        {
            Namespace = "Aspire.Hosting", Packages = ["Aspire.Hosting"], MayLock = true, MayInject = true,
        },
    ];

    /// <summary>The row of a project, or null.</summary>
    public static Project? Find(string? name) => All.FirstOrDefault(project => project.Name == name);

    /// <summary>Whether the file belongs to a pure project.</summary>
    public static bool IsPure(SourceFile file) => Find(file.SourceProject)?.Kind == ProjectKind.Pure;
}
