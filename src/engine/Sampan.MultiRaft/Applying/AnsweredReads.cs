using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// Collects the answers of reads, and settles them together. One by one, each would compete with the callers for the
/// lock of the open requests, and could wake a thread. Apply worker only.
/// </summary>
internal sealed class AnsweredReads(ICompletionQueue completions)
{
    private const int CountMax = 128;

    private readonly List<PendingRequest?> _reads = [];
    private readonly List<ReadResult> _results = [];

    /// <summary>Adds an answer. The read stays open until <see cref="Flush"/> at the latest.</summary>
    public void Add(PendingRequest read, in ReadResult result)
    {
        if (result.View is not null)
        {
            // A canceled read disposes its view, which may throw.
            Flush();
            read.Settle(result, completions);
            return;
        }

        _reads.Add(read);
        _results.Add(result);
        if (_reads.Count == CountMax)
        {
            Flush();
        }
    }

    /// <summary>Settles the reads in their order.</summary>
    public void Flush()
    {
        OpenRequests.RemoveAll(CollectionsMarshal.AsSpan(_reads));
        for (var i = 0; i < _reads.Count; i++)
        {
            _reads[i]?.Settle(_results[i], completions);
        }

        _reads.Clear();
        _results.Clear();
    }
}
