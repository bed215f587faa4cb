using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Registry;

/// <summary>Holds the registry. By default it is in the dispatcher, and with <c>--replicated</c> in Ordo.</summary>
/// <remarks>A method that fails throws <see cref="RequestFailedException"/> or an <c>OrdoException</c>.</remarks>
internal interface IRegistryStore
{
    /// <summary>Reads this server's copy, which may lack the latest changes of other servers.</summary>
    T Read<T>(Func<RegistryState, T> read);

    /// <summary>Applies a change and returns its result. This server's copy then includes the change.</summary>
    Task<string?> SubmitAsync(RegistryChange change);

    /// <summary>Brings this server's copy up to date.</summary>
    Task SyncAsync();
}
