using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Questions between stores. They need no disk and no majority, and wake no group, so they also work in a cluster that
/// cannot commit. Any thread.
/// </summary>
internal sealed class StoreQuestions(LocalStore host, TimeSpan usualTimeLimit)
{
    private readonly Dictionary<Question, Func<ByteReader, Task<byte[]>>> _handlers = [];

    /// <summary>
    /// Sets the function that answers a question, before the store starts. The missing fields of a question are 0.
    /// </summary>
    public void Answer(Question question, Func<ByteReader, byte[]> answer) =>
        AnswerLater(question, reader => Task.FromResult(answer(reader)));

    /// <summary>The same for an answer that takes time.</summary>
    public void AnswerLater(Question question, Func<ByteReader, Task<byte[]>> answer) => _handlers[question] = answer;

    /// <summary>Encodes numbers, of which most questions consist.</summary>
    public static byte[] Encode(params ReadOnlySpan<ulong> numbers)
    {
        var writer = new ByteWriter(numbers.Length * sizeof(ulong));
        writer.UInt64(numbers);
        return writer.Finish();
    }

    /// <summary>
    /// Asks these stores at once; this store may be one of them. Returns the answers that arrived in time. The answer
    /// of a store that does not know the question is empty.
    /// </summary>
    public Task<Dictionary<ulong, byte[]>> AskAsync(
        IEnumerable<ulong> stores, Question question, byte[] body, CancellationToken cancellation) =>
        AskAsync(stores, question, body, usualTimeLimit, cancellation);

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

    /// <summary>Answers a message. The answer is empty if this store does not know the question.</summary>
    public async Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> message)
    {
        // The caller's thread reads the messages of a peer.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return message.Span is [var kind, ..] && _handlers.TryGetValue((Question)kind, out var answer)
            ? await answer(new ByteReader(message[1..])).ConfigureAwait(false)
            : [];
    }

    private async Task<byte[]?> AskAsync(ulong store, byte[] message, CancellationToken limit)
    {
        try
        {
            return host.Self.Value != store
                ? (await host.Store.AskAsync(new StoreId(store), message, limit).ConfigureAwait(false)).Answer.ToArray()
                : await AnswerAsync(message).ConfigureAwait(false);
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
}
