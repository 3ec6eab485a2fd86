namespace Sampan.Storage.Log;

/// <summary>Reads the records of a batch, without copying or allocating.</summary>
internal ref struct LogRecordReader
{
    private readonly ReadOnlySpan<byte> _body;
    private int _next;

    /// <summary>Creates a reader at the first record.</summary>
    public LogRecordReader(ReadOnlySpan<byte> body)
    {
        _body = body;
    }

    /// <summary>The offset of the last read record in the body.</summary>
    public int Offset { get; private set; }

    /// <summary>Whether all records were read and are intact.</summary>
    public readonly bool IsAtEnd => _next == _body.Length;

    /// <summary>Reads the next record. Returns false at the end, or if the record is not intact.</summary>
    public bool TryNext(out LogRecord record)
    {
        record = default;
        if (IsAtEnd || !LogRecord.TryRead(_body[_next..], out record))
        {
            return false;
        }

        var padded = LogFormat.Padded((long)record.LengthBytes);
        if (_body.Length - _next < padded)
        {
            return false;
        }

        Offset = _next;
        _next += (int)padded;
        return true;
    }
}
