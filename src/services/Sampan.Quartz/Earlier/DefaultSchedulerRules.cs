namespace Sampan.Earlier;

/// <summary>Decides under which name a service stores a scheduler that the application has not named.</summary>
internal static class DefaultSchedulerRules
{
    /// <summary>What a service has under one of the two names.</summary>
    public enum Use
    {
        /// <summary>It may not read the keys.</summary>
        Denied,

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

        // A role that was written by hand can allow only the earlier name.
        var isOnlyAllowed = own is Use.Denied && earlier is Use.None;
        if (earlier is Use.Jobs or Use.Running || isOnlyAllowed)
        {
            return hasOther ? Choice.RefuseShared : Choice.Earlier;
        }

        return Choice.Own;
    }
}
