using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>The JSON of a state, in parts: one growing array would need three times the memory.</summary>
internal sealed class JsonImage(long bytesMax = long.MaxValue) : IBufferWriter<byte>
{
    // Parts of small states stay out of the large object heap, whose growth causes full collections.
    private const int SmallPartBytes = 64 * 1024;
    private const int LargePartBytes = 1024 * 1024;

    private static readonly JsonWriterOptions _writing =
        new() { SkipValidation = true, MaxDepth = JsonContract.DepthMax + 1 };

    private Part? _first;
    private Part? _last;

    /// <summary>The size.</summary>
    public long LengthBytes { get; private set; }

    /// <summary>The bytes.</summary>
    public ReadOnlySequence<byte> Bytes =>
        _first is null || _last is null ? ReadOnlySequence<byte>.Empty : new(_first, 0, _last, _last.Memory.Length);

    /// <summary>Writes a state. Returns null as soon as its JSON is much larger than a limit.</summary>
    public static JsonImage? TryWrite<TState>(TState state, JsonTypeInfo<TState> type, long bytesMax)
    {
        var image = new JsonImage(bytesMax);
        try
        {
            Write(image, state, type);
            return image;
        }
        catch (OperationCanceledException) when (image.LengthBytes > bytesMax)
        {
            return null;
        }
    }

    /// <summary>Writes the JSON of a state.</summary>
    public static void Write<TState>(IBufferWriter<byte> target, TState state, JsonTypeInfo<TState> type)
    {
        using var writer = new Utf8JsonWriter(target, _writing);
        JsonSerializer.Serialize(writer, state, type);
    }

    /// <summary>Returns a reader of JSON that is nested as deeply as a state may be.</summary>
    public static Utf8JsonReader ReaderOf(ReadOnlySequence<byte> json) =>
        new(json, new JsonReaderOptions { MaxDepth = JsonContract.DepthMax });

    /// <summary>Creates the objects of a state.</summary>
    public static TState? Read<TState>(ReadOnlySequence<byte> json, JsonTypeInfo<TState> type)
    {
        if (json.IsSingleSegment)
        {
            return JsonSerializer.Deserialize(json.FirstSpan, type);
        }

        // This overload parses the JSON twice, because it first looks for the end of the value.
        var reader = ReaderOf(json);
        return JsonSerializer.Deserialize(ref reader, type);
    }

    /// <inheritdoc/>
    public void Advance(int count)
    {
        _last?.Fill(count);
        LengthBytes += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (LengthBytes > bytesMax)
        {
            throw new OperationCanceledException();
        }

        if (_last is null || _last.Free.Length < Math.Max(sizeHint, 1))
        {
            var usual = LengthBytes < LargePartBytes ? Math.Clamp(LengthBytes, 256, SmallPartBytes) : LargePartBytes;
            _last = new Part(_last, GC.AllocateUninitializedArray<byte>((int)Math.Max(usual, sizeHint)));
            _first ??= _last;
        }

        return _last.Free;
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private sealed class Part : ReadOnlySequenceSegment<byte>
    {
        private readonly byte[] _bytes;

        public Part(Part? before, byte[] bytes)
        {
            _bytes = bytes;
            RunningIndex = before is null ? 0 : before.RunningIndex + before.Memory.Length;
            before?.Next = this;
        }

        public Memory<byte> Free => _bytes.AsMemory(Memory.Length);

        public void Fill(int count) => Memory = _bytes.AsMemory(0, Memory.Length + count);
    }
}
