using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using Sampan.Server.Health;

namespace Sampan.Server.Endpoints;

/// <summary>
/// Hides the names of topics and consumer groups from a caller that may not read them. Metrics and problems keep their
/// number and their values, so an alert still fires.
/// </summary>
/// <param name="secret">A key that all members have, so that the metrics of members can be added up.</param>
internal sealed class HiddenNames(ReadOnlyMemory<byte> secret)
{
    private const int PseudonymBytes = 6;
    private const string Advice = "To see the names and the remedy, run `sampan status` as a user with the role root.";

    // The problems whose texts never name a topic, a consumer group or a key.
    private static readonly FrozenSet<string> _nameless = FrozenSet.Create(
        StringComparer.Ordinal,
        "no_majority", "member_down", "member_failed", "member_not_started", "member_leaving", "member_behind",
        "elections", "job_failing", "versions", "formats_held", "clock", "clock_jumped", "expiry_paused", "certificate",
        "certificate_unusable", "users_unusable", "receivers_unusable", "peer_port_open", "disk_stalled", "disk_full",
        "disk_slow", "quota", "etcd_alarm", "memory", "disk_damaged", "file_damaged", "keys_damaged", "keys_replaced",
        "unavailable", "keys_blocked", "placement", "copies_missing", "few_voters", "part_missing", "keys_differ",
        "learner_incomplete", "recovery_point_old", "requests_fail", "listener_missing", "outbox_backlog",
        "kafka_address_shared");

    // The secret also signs tokens, so a name that a client chooses must never be signed with it.
    private readonly byte[] _key = HMACSHA256.HashData(secret.Span, "hidden names"u8);

    /// <summary>Returns the pseudonym of a name.</summary>
    public string Of(string name)
    {
        var hash = HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes(name));
        return $"hidden-{Convert.ToHexStringLower(hash, 0, PseudonymBytes)}";
    }

    /// <summary>
    /// Returns a problem without names. It goes by the code, because members report their problems as sentences. A code
    /// that it does not know shows neither its subject nor its text.
    /// </summary>
    public Problem Of(Problem problem)
    {
        if (_nameless.Contains(problem.Code))
        {
            return problem;
        }

        var text = problem.Code switch
        {
            "topic_compaction" => $"Member {problem.Subject} cannot compact a topic.",
            "messages_damaged" => $"Member {problem.Subject} has damaged messages.",
            "replica_stopped" => $"Member {problem.Subject} has stopped a replica after an error.",
            "disk_low" => $"The disk of member {problem.Subject} is nearly full.",
            "limit" => $"Clients use most of a limit: {problem.Subject}.",
            _ => null,
        };
        return problem with
        {
            Subject = text is null ? Of(problem.Subject) : problem.Subject,
            Text = text ?? $"The cluster has the problem {problem.Code}.",
            Advice = Advice,
        };
    }
}
