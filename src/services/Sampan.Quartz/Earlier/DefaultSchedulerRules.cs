namespace Sampan.Earlier;

/// <summary>Decides under which name a service stores its scheduler.</summary>
internal static class DefaultSchedulerRules
{
    /// <summary>What a service has under one of the two names.</summary>
    public enum Use
    {
        /// <summary>It may not read the keys, and no record shows that it has used them.</summary>
        Denied,

        /// <summary>It may not read the keys, but their summary shows its jobs or instances.</summary>
        Hidden,

        /// <summary>Nothing.</summary>
        None,

        /// <summary>Jobs.</summary>
        Jobs,

        /// <summary>A running instance.</summary>
        Running,

        /// <summary>An earlier start has chosen this name.</summary>
        Chosen,
    }

    /// <summary>The result.</summary>
    public enum Choice
    {
        /// <summary>The name of the service.</summary>
        Own,

        /// <summary>Quartz's default name, which earlier versions used for all services.</summary>
        Earlier,

        /// <summary>The start fails, because two services would replace each other's jobs.</summary>
        RefuseShared,

        /// <summary>The start fails, because the service's triggers would fire under both names.</summary>
        RefuseBoth,

        /// <summary>The start fails, because the service would leave jobs behind that it may not read.</summary>
        RefuseHidden,

        /// <summary>The start fails, because the application would leave the jobs of its former name behind.</summary>
        RefuseRenamed,
    }

    /// <summary>Returns the name to use.</summary>
    /// <param name="own">What the service has under its own name.</param>
    /// <param name="earlier">What it has under Quartz's default name.</param>
    /// <param name="hasOther">Whether another service runs under Quartz's default name, or has chosen it.</param>
    public static Choice Choose(Use own, Use earlier, bool hasOther)
    {
        if (earlier is Use.Chosen)
        {
            return Choice.Earlier;
        }

        if (own is Use.Jobs or Use.Running or Use.Chosen)
        {
            return earlier is Use.Running ? Choice.RefuseBoth : Choice.Own;
        }

        if (earlier is Use.Hidden)
        {
            return Choice.RefuseHidden;
        }

        // A role that was written by hand can allow only the earlier name.
        var isOnlyAllowed = own is Use.Denied && earlier is Use.None;
        if (earlier is Use.Jobs or Use.Running || isOnlyAllowed)
        {
            return hasOther ? Choice.RefuseShared : Choice.Earlier;
        }

        return Choice.Own;
    }

    /// <summary>Returns whether a service may use its own name, after <see cref="Choose"/> has chosen it.</summary>
    /// <param name="own">What the service has under its own name.</param>
    /// <param name="hasFormer">Whether the application has jobs under the name of its host.</param>
    public static Choice Confirm(Use own, bool hasFormer) =>
        own is Use.None && hasFormer ? Choice.RefuseRenamed : Choice.Own;

    /// <summary>
    /// Returns whether a schedule under the own name accepts changes only after its first start. Until then, the
    /// application can be one that adds jobs for another application under Quartz's default name.
    /// </summary>
    /// <param name="own">What the service has under its own name.</param>
    /// <param name="isStartedByHost">Whether the host starts the scheduler.</param>
    /// <param name="isEarlierUsed">Whether any application has used Quartz's default name.</param>
    public static bool AwaitsStart(Use own, bool isStartedByHost, bool isEarlierUsed) =>
        own is Use.None && !isStartedByHost && isEarlierUsed;

    /// <summary>Returns where a scheduler with a stated name is stored.</summary>
    /// <param name="isEarlierChosen">Whether the service with that name has chosen Quartz's default name.</param>
    /// <param name="isUsed">Whether the stated name has jobs or instances of its own.</param>
    /// <param name="isThatService">Whether the application is the service with that name.</param>
    public static Choice ChooseStated(bool isEarlierChosen, bool isUsed, bool isThatService)
    {
        if (!isEarlierChosen)
        {
            return Choice.Own;
        }

        if (!isUsed)
        {
            return Choice.Earlier;
        }

        // Another application can have stated this name long before the service got it by default.
        return isThatService ? Choice.RefuseBoth : Choice.Own;
    }
}
