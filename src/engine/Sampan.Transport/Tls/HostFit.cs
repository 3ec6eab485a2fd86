namespace Sampan.Transport.Tls;

/// <summary>How the certificate of a store that has connected fits the host of that store.</summary>
internal enum HostFit
{
    /// <summary>It is valid for a host that this store has for the other one, or nothing says otherwise.</summary>
    Fits = 0,

    /// <summary>It is not valid for the known hosts. The store may have moved, which only its data can prove.</summary>
    Foreign = 1,

    /// <summary>It is not even valid for the host that the store names itself.</summary>
    Wrong = 2,
}
