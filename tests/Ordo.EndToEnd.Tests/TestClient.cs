using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

internal static class TestClient
{
    /// <summary>Creates a .NET client whose calls do not time out on a busy machine.</summary>
    public static OrdoClient Create(params IEnumerable<string> endpoints) =>
        new(new OrdoClientOptions { Endpoints = [.. endpoints], Timeout = Eventually.DefaultTimeout });
}
