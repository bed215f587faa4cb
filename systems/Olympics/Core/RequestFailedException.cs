namespace Ordo.Systems.Olympics.Core;

/// <summary>A request has failed. The message is sent to the client.</summary>
internal sealed class RequestFailedException(string reason) : Exception(reason);
