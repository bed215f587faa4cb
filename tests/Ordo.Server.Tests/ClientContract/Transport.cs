namespace Ordo.Server.Tests.ClientContract;

/// <summary>How the client of a contract test reaches its member.</summary>
public enum Transport
{
    InProcess,
    Network,
}

/// <summary>Runs a theory once for each transport.</summary>
public sealed class AllTransports() : TheoryData<Transport>(Enum.GetValues<Transport>());
