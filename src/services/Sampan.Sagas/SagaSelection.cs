namespace Sampan;

/// <summary>Which sagas <see cref="Saga{T}.ListAsync"/> returns.</summary>
public enum SagaSelection
{
    /// <summary>All unfinished sagas, in an order that does not change.</summary>
    Open = 0,

    /// <summary>The unfinished sagas that have an alarm.</summary>
    Failing = 1,

    /// <summary>The sagas that have succeeded or are undone, beginning with the one that finished last.</summary>
    Finished = 2,
}
