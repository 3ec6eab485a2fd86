namespace Sampan.Guarding;

/// <summary>Why a replica does not serve. <see cref="TrustTexts"/> explains each. Stores exchange the values.</summary>
[Flags]
internal enum Doubts
{
    None = 0,
    Missed = 1,
    OtherBuild = 2,
    Crashed = 4,
    LostRecord = 8,
    EqualResults = 16,
    InitialValues = 32,
    Tolerated = 64,
    ReadInPart = 128,
    OtherResults = 256,
    Failed = 512,
    Differs = 1024,
    Outvoted = 2048,
    Disputed = 4096,

    /// <summary>A new build has applied commands from before its start.</summary>
    OfNewBuild = OtherBuild | Crashed | LostRecord | EqualResults,

    /// <summary>The replica has applied commands from before its start that its record does not cover.</summary>
    Unrecorded = Missed | OtherBuild | Crashed | LostRecord,

    /// <summary>The state is wrong.</summary>
    Wrong = OtherResults | Failed | Differs | Outvoted,
}
