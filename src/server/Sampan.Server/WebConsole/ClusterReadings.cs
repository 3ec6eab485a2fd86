using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Reads the state of the cluster for consoles, also without a majority. All callers share the reading that runs or has
/// just ended, so many consoles cost no more than one. Any thread.
/// </summary>
internal sealed class ClusterReadings
{
    // The body of Question.Page. Lower values are taken by version 0.4, and get an empty answer.
    private const byte Figures = 3;

    // A console must report a hung member within five seconds, including the pause between its requests.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan _ageMax = TimeSpan.FromSeconds(0.5);

    private readonly MemberCore _member;
    private readonly ClusterSurvey _survey;
    private readonly long _createdAt;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private Lazy<Task<ClusterReading>>? _current;
    private FigureHistory _history = FigureHistory.Empty;
    private long _readAt;

    /// <summary>Creates it for a store that has not started.</summary>
    public ClusterReadings(MemberCore member)
    {
        _member = member;
        _survey = new ClusterSurvey(member.Host, () => member.Regions.Replicas.State) { AnswerLimit = _timeLimit };
        _createdAt = member.Time.GetTimestamp();
        member.Host.Questions.AnswerLater(Question.Page, question => AnswerAsync(question.Byte()));
    }

    /// <summary>The metrics of this member; null until it has started.</summary>
    public ServerMetrics? Metrics { get; set; }

    /// <summary>Returns a current reading.</summary>
    public Task<ClusterReading> ReadAsync()
    {
        Lazy<Task<ClusterReading>> current;
        lock (_gate)
        {
            var isOld = _current is { IsValueCreated: true, Value.IsCompleted: true }
                && _member.Time.GetElapsedTime(_readAt) > _ageMax;
            if (_current is null || isOld)
            {
                _current = new(RunAsync);
            }

            current = _current;
        }

        return current.Value;
    }

    /// <summary>Returns the members as this member has stored them; none if it cannot read its data.</summary>
    public async Task<IReadOnlyList<Member>> ReadRecordsAsync() =>
        await FindAsync(EtcdQueryKind.MemberList, ReadConsistency.Local).ConfigureAwait(false) is { } bytes
            ? MemberListResponse.Parser.ParseFrom(bytes.Span).Members
            : [];

    private async Task<ClusterReading> RunAsync()
    {
        var surveying = _survey.ReadAsync(CancellationToken.None);
        var confirming = FindAsync(EtcdQueryKind.Status, ReadConsistency.Linearizable);
        var listing = ReadRecordsAsync();
        var figures = await AskForFiguresAsync().ConfigureAwait(false);
        var health = await surveying.ConfigureAwait(false);
        var status = await confirming.ConfigureAwait(false) is { } bytes
            ? StatusResponse.Parser.ParseFrom(bytes.Span)
            : null;
        var records = await listing.ConfigureAwait(false);
        lock (_gate)
        {
            _history = _history.Add(_member.Time.GetElapsedTime(_createdAt), figures);
            _readAt = _member.Time.GetTimestamp();
            return new ClusterReading(health, status, records, _history);
        }
    }

    private async Task<Dictionary<ulong, MemberFigures>> AskForFiguresAsync()
    {
        var members = _survey.Members.Select(member => member.Store.Value).Union([_member.Host.Self.Value]);
        var answers = await _member.Host.Questions
            .AskAsync(members, Question.Page, [Figures], _timeLimit, CancellationToken.None).ConfigureAwait(false);
        var figures = new Dictionary<ulong, MemberFigures>();
        foreach (var (member, answer) in answers)
        {
            if (MemberFigures.Decode(answer) is { } decoded)
            {
                figures[member] = decoded;
            }
        }

        return figures;
    }

    // Returns null if the group does not answer in time.
    private async Task<ReadOnlyMemory<byte>?> FindAsync(EtcdQueryKind kind, ReadConsistency consistency)
    {
        using var limit = new CancellationTokenSource(_timeLimit, _member.Time);
        try
        {
            var read = await _member.CreateEtcdClient().ReadAsync(EtcdCodec.Encode(kind, []), consistency, limit.Token)
                .ConfigureAwait(false);
            EtcdCodec.Decode(read.Answer, out var bytes);
            return bytes;
        }
        catch (RaftException)
        {
            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<byte[]> AnswerAsync(byte kind)
    {
        if (kind != Figures || Metrics is not { } metrics)
        {
            return [];
        }

        var samples = new List<MetricSample>();
        await metrics.WriteAsync(new MetricsText { Values = samples }, CancellationToken.None).ConfigureAwait(false);
        return MemberFigures.Of(samples, _member.Syncs, _member.Time.GetUtcNow()).Encode();
    }
}
