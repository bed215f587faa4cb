namespace Ordo.Olympics.Core;

/// <summary>A request that is refused, with the reason that its client gets.</summary>
internal sealed class RequestFailedException(string reason) : Exception(reason);
