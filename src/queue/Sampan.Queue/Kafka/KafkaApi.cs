namespace Sampan.Queue.Kafka;

/// <summary>One kind of request. The server announces exactly the kinds and versions that it was given.</summary>
/// <param name="Key">Kafka's API key.</param>
/// <param name="VersionMin">The first version that the handler understands.</param>
/// <param name="VersionMax">The last version that the handler understands.</param>
/// <param name="FlexibleFrom">The first version with tagged fields; <see cref="short.MaxValue"/> for none.</param>
/// <param name="AnswerAsync">
/// The handler. It reads all fields of the request before it changes anything, then writes those of the response. The
/// connection handles both headers and the last tagged fields. The token is canceled when the connection closes. Any
/// exception closes the connection, so expected failures must become error codes.
/// </param>
internal sealed record KafkaApi(
    short Key,
    short VersionMin,
    short VersionMax,
    short FlexibleFrom,
    Func<KafkaCall, CancellationToken, Task> AnswerAsync);
