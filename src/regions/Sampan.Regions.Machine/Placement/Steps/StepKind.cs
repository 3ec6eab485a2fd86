namespace Sampan.Placement.Steps;

/// <summary>What a store does next for the goal of a region.</summary>
internal enum StepKind
{
    /// <summary>The goal is reached: report this.</summary>
    Reached,

    /// <summary>The goal cannot be reached: report the reason.</summary>
    Impossible,

    /// <summary>Another store or region has to do something first: look again soon.</summary>
    Wait,

    /// <summary>Change the members.</summary>
    ChangeMembers,

    /// <summary>Transfer the leadership. The next leader's store continues.</summary>
    TransferLeadership,

    /// <summary>Finish the open move.</summary>
    FinishMove,

    /// <summary>Move the next chunk to another region.</summary>
    MoveChunk,
}
