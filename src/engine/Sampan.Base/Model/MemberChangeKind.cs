namespace Sampan.Model;

/// <summary>The kind of a change to one member.</summary>
public enum MemberChangeKind : byte
{
    /// <summary>The replica becomes a voter: it is added, or promoted from learner.</summary>
    AddVoter = 0,

    /// <summary>The replica becomes a learner: it is added, or demoted from voter.</summary>
    AddLearner = 1,

    /// <summary>The replica leaves the group permanently.</summary>
    Remove = 2,

    /// <summary>The priority, store or incarnation changes, but not the role.</summary>
    Update = 3,

    /// <summary>The replica becomes a voter. It must already be a member.</summary>
    Promote = 4,
}
