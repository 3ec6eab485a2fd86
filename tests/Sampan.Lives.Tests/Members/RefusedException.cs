namespace Sampan.Lives.Tests.Members;

/// <summary>An answer after which a client or an administrator tries again.</summary>
internal sealed class RefusedException(string message) : Exception(message)
{
    public static void Unless(bool isDone, string reason)
    {
        if (!isDone)
        {
            throw new RefusedException(reason);
        }
    }
}
