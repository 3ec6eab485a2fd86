using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>
/// Only few files may use threads and atomics, so that races can be in few places only. Projects of the kinds async and
/// io may use locks. Other code shares state through a mailbox, or needs a line in <c>eng/style/allow.txt</c>.
/// </summary>
internal sealed class Threads : Rule
{
    private static readonly string[] _threads =
        ["Thread", "ThreadPool", "Timer", "SynchronizationContext", "ExecutionContext", "ThreadLocal", "AsyncLocal"];

    private static readonly string[] _locks =
    [
        "Monitor", "Mutex", "Semaphore", "SemaphoreSlim", "ReaderWriterLockSlim", "SpinLock", "SpinWait", "Lock",
        "ManualResetEvent", "ManualResetEventSlim", "AutoResetEvent", "EventWaitHandle", "Barrier", "CountdownEvent",
    ];

    private static readonly string[] _atomics = ["Interlocked", "Volatile"];

    // What a file may use; a path that ends in a slash is a whole folder.
    private static readonly (string Path, string[] Granted)[] _grants =
    [
        ("src/engine/Sampan.Io/WorkerThread.cs", [.. _threads, .. _atomics, "volatile"]),
        ("src/engine/Sampan.Io/ThreadPark.cs", _atomics),
        ("src/engine/Sampan.Io/ThreadPoolCompletionQueue.cs", ["ThreadPool"]),
        ("src/engine/Sampan.Io/DiskReaders.cs", ["Thread"]),
        ("src/engine/Sampan.MultiRaft/Mailbox.cs", [.. _locks, .. _atomics, "lock", "volatile"]),
        ("src/engine/Sampan.MultiRaft/Applying/ApplyWorker.cs", ["Lock", "lock"]),
        ("src/engine/Sampan.MultiRaft/Groups/GroupTable.cs", [.. _atomics, "volatile"]),
        ("src/engine/Sampan.MultiRaft/Groups/GroupMailbox.cs", [.. _locks, .. _atomics, "lock", "volatile"]),
        ("src/engine/Sampan.MultiRaft/Requests/PendingRequest.cs", _atomics),
        ("src/engine/Sampan.MultiRaft/Requests/JoinedRead.cs", _atomics),
        ("src/engine/Sampan.MultiRaft/Requests/OpenRequests.cs", [.. _locks, "lock"]),
        ("src/engine/Sampan.MultiRaft/Requests/RemoteRequests.cs", [.. _locks, "lock"]),
        ("src/engine/Sampan.MultiRaft.Abstractions/CompletionRun.cs", _atomics),
        ("src/engine/Sampan.MultiRaft.Abstractions/ViewReader.cs", ["Lock", "lock"]),
        ("src/engine/Sampan.MultiRaft.Abstractions/Writes/", ["Lock", "lock"]),
        ("src/engine/Sampan.MultiRaft/Groups/ContactSummary.cs", ["Lock", "lock"]),
        ("src/engine/Sampan.RocksDb/WriteBack/", [.. _atomics, "volatile"]),
        ("src/engine/Sampan.Storage/", _atomics),
        ("src/regions/Sampan.Regions/Regions/Storage/RegionDatabase.cs", [.. _atomics, "volatile"]),
        ("src/regions/Sampan.Regions/Regions/Storage/CachedStorage.cs", _atomics),
        ("src/queue/Sampan.Queue.Machine/", ["Lock", "lock"]),
        ("src/embedding/Sampan.Commands/Streams/CommandStream.cs", ["ExecutionContext", "volatile"]),
        ("src/embedding/Sampan.Commands/Streams/StreamCommand.cs", ["ExecutionContext", "Interlocked"]),
        ("src/rpc/Sampan.Client/Calls/PoolCompletions.cs", ["ThreadPool"]),
        ("src/engine/Sampan.Transport/", _threads),
        ("src/engine/Sampan.Transport/Streams/EntryFrames.cs", _atomics),
    ];

    /// <inheritdoc/>
    public override string Id => "threads";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds =>
    [
        SyntaxKind.LockStatement, SyntaxKind.FieldDeclaration, SyntaxKind.IdentifierName, SyntaxKind.GenericName,
    ];

    /// <inheritdoc/>
    public override bool Covers(SourceFile file) => file.Project is not null;

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var used = node switch
        {
            LockStatementSyntax => "lock",
            FieldDeclarationSyntax field => field.Modifiers.Any(SyntaxKind.VolatileKeyword) ? "volatile" : null,
            SimpleNameSyntax name when IsType(name) => Known(name.Identifier.Text),
            _ => null,
        };
        if (used is not null && !IsGranted(used, file))
        {
            report.Add(this, file, node, $"{used}: only few files may use threads, locks and atomics");
        }
    }

    private static string? Known(string name) =>
        _threads.Contains(name, StringComparer.Ordinal) || _locks.Contains(name, StringComparer.Ordinal)
        || _atomics.Contains(name, StringComparer.Ordinal)
            ? name
            : null;

    // Whether the name is a type's, not a member's or a namespace's.
    private static bool IsType(SimpleNameSyntax name) =>
        !(name.Parent is MemberAccessExpressionSyntax access && access.Name == name && !IsNamespace(access.Expression))
        && name.Parent is not (InvocationExpressionSyntax or NameColonSyntax or NameEqualsSyntax)
        && !name.Ancestors().Any(ancestor => ancestor is UsingDirectiveSyntax);

    private static bool IsNamespace(ExpressionSyntax expression) =>
        expression.ToString() is "System.Threading" or "System" or "Threading";

    private static bool IsGranted(string used, SourceFile file)
    {
        var mayLock = file.Project?.Kind is ProjectKind.Async or ProjectKind.Io
            && (used == "lock" || _locks.Contains(used, StringComparer.Ordinal));
        return mayLock || _grants.Any(grant => Applies(grant.Path, file.Path) && grant.Granted.Contains(used));
    }

    private static bool Applies(string granted, string path) =>
        granted.EndsWith('/') ? path.StartsWith(granted, StringComparison.Ordinal) : path == granted;
}
