namespace Sampan.Analyzers.Flow;

/// <summary>Who else has an object.</summary>
internal enum ObjectOrigin
{
    /// <summary>It is new, or nothing is known about it.</summary>
    Unknown,

    /// <summary>It is part of the state, and its declared type shows no way to change it.</summary>
    State,

    /// <summary>It is part of the state, and commands can change it.</summary>
    MutableState,

    /// <summary>It outlives the command or read: it is static, or the read has captured it.</summary>
    Outside,
}
