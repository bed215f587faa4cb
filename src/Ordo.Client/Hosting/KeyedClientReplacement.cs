namespace Ordo.Client.Hosting;

/// <summary>If a test has registered this service, it provides the clients of <c>AddKeyedOrdoClient</c>.</summary>
internal delegate IOrdoClient KeyedClientReplacement(string serviceKey);
