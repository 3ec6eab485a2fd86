using System.Text;
using Sampan.Io;

namespace Sampan.Cli.KeyValues;

/// <summary>Reads the lines of a file with limited memory. <see cref="StreamReader.ReadLine"/> has no limit.</summary>
internal sealed class LineReader : IDisposable
{
    private readonly StreamReader _reader;
    private readonly int _lengthMax;
    private readonly char[] _buffer = new char[16 << 10];
    private readonly StringBuilder _line = new();
    private ReadOnlyMemory<char> _rest;
    private bool _isAfterReturn;

    /// <summary>Reads a stream that can seek from its start, and leaves it open.</summary>
    public LineReader(Stream file, int lengthMax)
    {
        file.Position = 0;
        _lengthMax = lengthMax;
        _reader = TextFile.Open(file);
    }

    /// <summary>Whether a line break followed the latest line.</summary>
    public bool HasLineBreak { get; private set; }

    /// <summary>Returns why the latest line is not valid text; null if it is valid.</summary>
    public string? FindProblem(string line) => TextFile.FindProblem(_reader, line)?.Problem;

    /// <summary>Returns the next line; null at the end. Of a line above the limit, it returns only a part.</summary>
    public string? Read()
    {
        _line.Clear();
        HasLineBreak = false;
        while (!HasLineBreak && _line.Length <= _lengthMax)
        {
            _rest = _rest.IsEmpty ? _buffer.AsMemory(0, _reader.Read(_buffer)) : _rest;
            if (_rest.IsEmpty)
            {
                return _line.Length > 0 ? _line.ToString() : null;
            }

            _rest = _isAfterReturn && _rest.Span[0] == '\n' ? _rest[1..] : _rest;
            var end = _rest.Span.IndexOfAny('\r', '\n');
            HasLineBreak = end >= 0;
            _isAfterReturn = HasLineBreak && _rest.Span[end] == '\r';
            _line.Append(HasLineBreak ? _rest[..end] : _rest);
            _rest = HasLineBreak ? _rest[(end + 1)..] : default;
        }

        return _line.ToString();
    }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();
}
