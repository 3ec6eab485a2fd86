namespace Sampan.MultiRaft.Abstractions;

/// <summary>A read that freezes the whole state, as a snapshot does.</summary>
internal interface IFreezingReader : IStateReader;
