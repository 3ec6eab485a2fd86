using System.Text;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Tests.Stores;

/// <summary>A registry whose keys a test changes.</summary>
internal sealed class ManualRegistry : IRegistrySource
{
    private TaskCompletionSource<IReadOnlyList<RegistryChange>> _next = Create<IReadOnlyList<RegistryChange>>();
    private TaskCompletionSource<bool> _read = Create<bool>();

    /// <summary>Changes a key, or deletes it. Returns when the reader has used the change.</summary>
    public async Task ChangeAsync(string key, string? value)
    {
        await _read.Task;
        _read = Create<bool>();
        var next = _next;
        _next = Create<IReadOnlyList<RegistryChange>>();
        next.SetResult([new RegistryChange(
            $"/sampan/services/{key}", value is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(value))]);
        await _read.Task;
    }

    public Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation)
    {
        var next = _next.Task.WaitAsync(cancellation);
        _read.SetResult(true);
        return next;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static TaskCompletionSource<T> Create<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
