namespace Sampan.Guarding;

/// <summary>Derives the messages for operators from a <see cref="Trust"/>.</summary>
internal static class TrustTexts
{
    /// <summary>Returns why a replica doubts its state. The detail describes a wrong state.</summary>
    public static string CauseOf(Trust trust, string? detail) => trust.Causes switch
    {
        _ when detail is not null => detail,
        _ when trust.Has(Doubts.Outvoted) => "Before this start, the state differed from that of the majority.",
        _ when trust.Has(Doubts.Disputed) => "The stores have different states.",
        _ when trust.Has(Doubts.ReadInPart) => "A command has data that this version of the application cannot read.",
        _ when trust.Has(Doubts.LostRecord) =>
            "After a loss of power, a new version of the application has applied commands again.",
        _ when trust.Has(Doubts.Crashed) =>
            "After a crash, a new version of the application has applied commands that another store may have "
            + "answered.",
        _ when trust.Has(Doubts.Tolerated) => "The commands have given other results than before the restart.",
        _ when trust.Has(Doubts.Unrecorded) => "The store has missed commands, which another version may have applied.",
        _ when trust.Has(Doubts.InitialValues) => "Another version of the application may have other initial values.",
        _ => "A new version of the application applies the latest commands again.",
    };

    /// <summary>Returns what ends the doubt.</summary>
    public static string RemedyOf(Trust trust, GuardRules rules) => trust.State switch
    {
        _ when trust.IsDisputed =>
            "No state has a majority, so this store refuses the group. Start any missing stores. If that does not "
            + "help, correct the application, and choose a state with `sampan group GROUP keep-state STORE`.",
        TrustState.AwaitingCopy => "This store does not serve the group until it has the state of another store.",
        TrustState.Unrepairable when trust.Has(Doubts.Failed) => "No other running store serves the group.",
        TrustState.Unrepairable or TrustState.Unverifiable =>
            "No running store has a verified state, so this store refuses the group. Its data is unchanged. Start any "
            + "missing stores, or start the previous version, stop it in an orderly way, and deploy again. If that is "
            + $"impossible, or to continue with the results of this version, {rules.HowToAccept}.",
        _ => "This store serves the group when it has verified its state.",
    };
}
