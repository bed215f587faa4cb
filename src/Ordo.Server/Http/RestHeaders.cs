namespace Ordo.Server.Http;

/// <summary>The headers that several features of the REST API use.</summary>
internal static class RestHeaders
{
    public const string IdempotencyKey = "Idempotency-Key";

    /// <summary>
    /// Tells the client that the response repeats the result of an earlier request with the same idempotency key.
    /// </summary>
    public const string Repeated = "Ordo-Repeated";

    /// <summary>Reports the consistency level of a read.</summary>
    public const string ReadLevel = "Ordo-Read";

    /// <summary>Reports the log position at which a read was made.</summary>
    public const string Position = "Ordo-Position";
}
