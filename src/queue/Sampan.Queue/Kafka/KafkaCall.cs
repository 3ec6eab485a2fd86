using System.Text.Json;
using Sampan.Queue.Catalog;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka;

/// <summary>One request of a Kafka client, and its response. One caller at a time.</summary>
internal sealed class KafkaCall(short version, KafkaReader request, KafkaWriter response)
{
    /// <summary>The version of the request, and so of the response.</summary>
    public short Version => version;

    /// <summary>The fields of the request, after its header.</summary>
    public KafkaReader Request => request;

    /// <summary>The fields of the response, after its header.</summary>
    public KafkaWriter Response => response;

    /// <summary>What the caller may do.</summary>
    public required KafkaRights Rights { get; init; }

    /// <inheritdoc cref="IKafkaCaller.User"/>
    public string User { get; init; } = string.Empty;

    /// <summary>The setting <c>client.id</c> of the client; empty if it has none.</summary>
    public string ClientId { get; init; } = string.Empty;

    /// <summary>The IP address of the client.</summary>
    public string ClientHost { get; init; } = string.Empty;

    /// <summary>The name of the listener that the client came through; empty for the first one.</summary>
    public string Listener { get; init; } = string.Empty;

    /// <summary>Where the connection's last fetch of each partition ended.</summary>
    public Dictionary<PartitionId, ReadCursor> Cursors { get; init; } = [];

    /// <summary>The gaps in the sequence numbers of the connection's producer; only for a handler's call.</summary>
    public SequenceGaps? Gaps { get; init; }

    /// <summary>The last batches of the connection's producer; only for a handler's call.</summary>
    public BatchOrder? Order { get; init; }

    /// <summary>Completed by Produce when it has proposed its batches. The next Produce can then begin.</summary>
    public TaskCompletionSource? Proposed { get; init; }

    /// <summary>Writes to the audit log: the kind of a request, its subject, and whether it can be frequent.</summary>
    public Action<string, string, bool>? OnAudit { get; set; }

    /// <summary>Whether the client gets no response.</summary>
    public bool IsOneWay { get; set; }

    /// <summary>If set, the connection is closed for this reason, after the response.</summary>
    public string? CloseReason { get; set; }

    /// <summary>Memory to which the response refers. The connection disposes it after the response.</summary>
    public FetchBuffer? Lease { get; set; }

    /// <summary>Writes a command for the catalog to the audit log, in the form that the CLI sends.</summary>
    public void Audit<T>(string name, T command) =>
        OnAudit?.Invoke(name, JsonSerializer.Serialize(command, typeof(T), CatalogJson.Default), false);

    /// <summary>Writes a request that applications can send all the time to the audit log.</summary>
    public void AuditFrequent(string kind, string subject) => OnAudit?.Invoke(kind, subject, true);
}
