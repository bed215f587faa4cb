using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Ordo.Protocol.V1;

namespace Ordo.Server.Http;

/// <summary>Copies the idempotency key, the fence and the session from the headers into a write request.</summary>
/// <remarks>A header that the request has no field for is an error, because the client relies on its effect.</remarks>
internal sealed class HeaderBinder(MessageDescriptor type, IReadOnlyList<string> omittedFields)
{
    public const string FenceHeader = "Ordo-Fence";
    public const string SessionIdHeader = "Ordo-Session-Id";
    public const string RequestNumberHeader = "Ordo-Request-Number";
    public const string LowestPendingHeader = "Ordo-Lowest-Pending";

    public FieldDescriptor? KeyField { get; } = type.FindFieldByName("idempotency_key");

    public FieldDescriptor? FenceField { get; } = type.FindFieldByName("fence");

    public FieldDescriptor? SessionField { get; } =
        omittedFields.Contains("session") ? null : type.FindFieldByName("session");

    public void Bind(IHeaderDictionary headers, IMessage request)
    {
        if (Read(headers, IdempotencyKeyHeader.Name, KeyField) is { } key)
        {
            FieldBinder.Set(request, KeyField!, IdempotencyKeyHeader.Parse(key));
        }

        if (Read(headers, FenceHeader, FenceField) is { } fence)
        {
            FieldBinder.Set(request, FenceField!, ParseFence(fence));
        }

        var sessionId = Read(headers, SessionIdHeader, SessionField);
        var requestNumber = Read(headers, RequestNumberHeader, SessionField);
        var lowestPending = Read(headers, LowestPendingHeader, SessionField);
        if ((sessionId ?? requestNumber ?? lowestPending) is not null)
        {
            var session = new SessionRequest
            {
                SessionId = ParseSessionNumber(sessionId),
                RequestNumber = ParseSessionNumber(requestNumber),
                LowestPending = ParseSessionNumber(lowestPending),
            };
            FieldBinder.Set(request, SessionField!, session);
        }
    }

    private static string? Read(IHeaderDictionary headers, string name, FieldDescriptor? field) =>
        headers[name] switch
        {
            [] => null,
            _ when field is null => throw BindingException.Invalid(
                $"This request does not support the header {name}. Send it without that header."
            ),
            [var value] => value,
            _ => throw BindingException.Invalid($"The header '{name}' is repeated. Send it once."),
        };

    private static Fence ParseFence(string text) =>
        text.Split('=', 2) is [var name, var tokenText] && FieldBinder.ParseNumber(tokenText) is > 0 and { } token
            ? new Fence { LockName = name, Token = (ulong)token }
            : throw BindingException.InvalidValue(
                "fence",
                text,
                "NAME=TOKEN, with the name of a lock and its fencing token, a positive number"
            );

    private static ulong ParseSessionNumber(string? text) =>
        FieldBinder.ParseNumber(text) is > 0 and { } number
            ? (ulong)number
            : throw BindingException.Invalid(
                $"Send {SessionIdHeader}, {RequestNumberHeader} and {LowestPendingHeader} together, each as a "
                    + "positive whole number."
            );
}
