using System.Reflection;
using System.Runtime.Loader;
using System.Text;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>The previous release's client in this process. Intents can be gone before its CLI starts.</summary>
internal sealed class PreviousClient : AssemblyLoadContext, IDisposable
{
    private readonly IDisposable _client;

    /// <summary>Connects to these members.</summary>
    public PreviousClient(string[] addresses) => _client = Assert.IsAssignableFrom<IDisposable>(
        Activator.CreateInstance(Previous(typeof(SampanClient)), [addresses]));

    /// <summary>Returns the value of a key.</summary>
    public async Task<string> GetAsync(string key)
    {
        var found = await CallAsync(nameof(KeyValueStore.GetAsync), key, Type.Missing);
        return $"{found?.GetType().GetProperty(nameof(KeyValue.Value))?.GetValue(found)}";
    }

    /// <summary>Adds to a number, and returns the sum.</summary>
    public async Task<string> AddAsync(string key, long number) =>
        $"{await CallAsync(nameof(KeyValueStore.AddAsync), key, number)}";

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    /// <inheritdoc/>
    protected override Assembly? Load(AssemblyName assemblyName)
    {
        var folder = Path.GetDirectoryName(EarlierReleaseFactAttribute.ProgramOf(EarlierReleaseFactAttribute.Previous));
        return assemblyName.Name?.StartsWith("Sampan.", StringComparison.Ordinal) == true
            ? LoadFromAssemblyPath($"{folder}/{assemblyName.Name}.dll")
            : null;
    }

    private Type Previous(Type type) => LoadFromAssemblyName(new($"{type.Assembly.GetName().Name}")).ExportedTypes
        .Single(one => string.Equals(one.FullName, type.FullName, StringComparison.Ordinal));

    private async Task<object?> CallAsync<T>(string name, string key, T argument)
    {
        var store = _client.GetType().GetMethod(nameof(SampanClient.KeyValues))?.Invoke(_client, []);
        var bytes = Activator.CreateInstance(
            Previous(typeof(Bytes)), new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(key)));
        var call = store?.GetType().GetMember(name).Cast<MethodInfo>()
            .Single(method => method.GetParameters()[0].ParameterType.IsInstanceOfType(bytes))
            .Invoke(store, [bytes, argument, CancellationToken.None]);
        var task = Assert.IsAssignableFrom<Task>(call?.GetType().GetMethod("AsTask")?.Invoke(call, []));
        await task;
        return task.GetType().GetProperty("Result")?.GetValue(task);
    }
}
