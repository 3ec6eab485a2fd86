using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Questions between stores. They need no disk and no majority, and wake no group, so they also work in a cluster that
/// cannot commit. Any thread.
/// </summary>
internal sealed class StoreQuestions(StoreHost host)
{
    private readonly Dictionary<Question, Func<BinaryReader, Task<byte[]>>> _handlers = [];

    /// <summary>Sets the function that answers a question, before the store starts.</summary>
    public void Answer(Question question, Func<BinaryReader, byte[]> answer) =>
        AnswerLater(question, reader => Task.FromResult(answer(reader)));

    /// <summary>The same for an answer that takes time. The function reads the question before it returns.</summary>
    public void AnswerLater(Question question, Func<BinaryReader, Task<byte[]>> answer) => _handlers[question] = answer;

    /// <summary>Returns the bytes that a function writes.</summary>
    public static byte[] Encode(Action<BinaryWriter> write)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return bytes.ToArray();
    }

    /// <summary>Returns what a function reads from bytes; null if they are malformed.</summary>
    public static T? Decode<T>(ReadOnlyMemory<byte> bytes, Func<BinaryReader, T> read)
        where T : class
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        try
        {
            return read(reader);
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Asks these stores at once; this store may be one of them. Returns the answers that arrived in time. The answer
    /// of a release that does not know the question is empty.
    /// </summary>
    public Task<Dictionary<ulong, byte[]>> AskAsync(
        IEnumerable<ulong> stores, Question question, byte[] body, CancellationToken cancellation) =>
        AskAsync(stores, question, body, 4 * host.Disk.Interval, cancellation);

    /// <summary>The same with another time limit.</summary>
    public async Task<Dictionary<ulong, byte[]>> AskAsync(
        IEnumerable<ulong> stores, Question question, byte[] body, TimeSpan timeLimit, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeLimit, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        byte[] message = [(byte)question, .. body];
        var answers = new Dictionary<ulong, byte[]>();
        foreach (var (store, asked) in stores.Select(one => (one, AskAsync(one, message, either.Token))).ToArray())
        {
            if (await asked.ConfigureAwait(false) is { } answer)
            {
                answers[store] = answer;
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return answers;
    }

    /// <summary>Answers a message. The answer is empty if this store cannot read it.</summary>
    public async Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> message)
    {
        // The caller's thread reads the messages of a peer.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var answer = Decode(message, reader => _handlers.GetValueOrDefault((Question)reader.ReadByte())?.Invoke(reader)
            ?? Task.FromResult<byte[]>([]));
        return answer is null ? [] : await answer.ConfigureAwait(false);
    }

    private async Task<byte[]?> AskAsync(ulong store, byte[] message, CancellationToken limit)
    {
        try
        {
            return host.Store is { } own && own.Identity.Store.Value != store
                ? (await own.AskAsync(new StoreId(store), message, limit).ConfigureAwait(false)).Answer.ToArray()
                : await AnswerAsync(message).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            return exception.Code == RaftErrorCode.InvalidRequest ? [] : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
