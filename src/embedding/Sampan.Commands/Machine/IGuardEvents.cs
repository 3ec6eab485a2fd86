namespace Sampan.Machine;

/// <summary>Receives the findings of a <see cref="StateGuard{TState}"/>, on the thread that applies commands.</summary>
internal interface IGuardEvents
{
    /// <summary>Commands have run on the state.</summary>
    void OnChanged(ReloadNeed need);

    /// <summary>The state was checked.</summary>
    void OnChecked(StateCheck check);

    /// <summary>The classes of the application do not match the stored data.</summary>
    void OnMismatch(string warning);
}
