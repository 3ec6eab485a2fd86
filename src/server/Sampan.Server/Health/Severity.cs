namespace Sampan.Server.Health;

/// <summary>How urgent a <see cref="Problem"/> is. Members exchange the values.</summary>
internal enum Severity : byte
{
    /// <summary>Normal for a while, such as different versions during an upgrade.</summary>
    Note = 0,

    /// <summary>Requests succeed, but a further failure or more data could stop them.</summary>
    Warning = 1,

    /// <summary>Some requests fail.</summary>
    Critical = 2,
}
