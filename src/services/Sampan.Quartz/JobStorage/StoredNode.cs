using System.Globalization;
using System.Text.Json;
using Quartz;

namespace Sampan.JobStorage;

/// <summary>A running instance of the program. The document is deleted with its session.</summary>
internal sealed class StoredNode : StoredDocument
{
    // While a node lacks this number, nodes of version 0.4 mark no declared triggers, and omit the suffixes of tenants.
    private const int Format = 2;

    /// <summary>Reads the fields of a node.</summary>
    public StoredNode(string path, ReadOnlyMemory<byte> value, string lease)
        : base(path, value)
    {
        using var document = JsonDocument.Parse(value);
        var root = document.RootElement;
        Lease = long.Parse(lease, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        Instance = root.GetProperty("instance").GetString() ?? string.Empty;
        IsStandby = root.Flag("standby");
        Application = root.Text("application");
        Declared = root.TryGetProperty("declared", out var declared)
            ? declared.EnumerateArray().Select(hash => hash.GetUInt64()).ToHashSet()
            : null;
    }

    /// <inheritdoc/>
    public override long Lease { get; }

    /// <summary>The instance ID of the scheduler.</summary>
    public string Instance { get; }

    /// <summary>Whether it starts no jobs at the moment.</summary>
    public bool IsStandby { get; }

    /// <summary>The name of its application; null if it is unknown.</summary>
    public string? Application { get; }

    /// <summary>The hashes of the triggers that it declares; null if they are unknown.</summary>
    public IReadOnlySet<ulong>? Declared { get; }

    /// <summary>Creates the document of this instance.</summary>
    public static StoredNode Create(
        JobPaths paths,
        long lease,
        string instance,
        bool isStandby,
        string? application = null,
        IEnumerable<TriggerKey>? declared = null) => new(
        paths.OfNode(lease),
        Write(writer =>
        {
            writer.WriteString("instance", instance);
            writer.WriteString("host", Environment.MachineName);
            writer.WriteNumber("process", Environment.ProcessId);
            writer.MaybeWrite("standby", isStandby);
            writer.WriteNumber("format", Format);
            writer.MaybeWrite("application", application);
            if (declared is not null)
            {
                writer.WriteStartArray("declared");
                foreach (var key in declared)
                {
                    writer.WriteNumberValue(StoredTrigger.HashOf(paths.Of(key)));
                }

                writer.WriteEndArray();
            }
        }),
        $"{lease:x}");
}
