using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>An error response in HTTP or the ZooKeeper protocol.</summary>
internal sealed class ErrorResponseException(string code, string message) : Exception(message)
{
    public string Code => code;
}

/// <summary>Decides what an exception says about the effect of a request.</summary>
internal static class RequestErrors
{
    /// <summary>Returns the outcome and the error code, or null if the exception is not a failed request.</summary>
    public static (Outcome Outcome, string? Code)? Classify(Exception error) =>
        error switch
        {
            ErrorResponseException response => FromCode(response.Code),
            RpcException rpc when rpc.Trailers.GetValue("ordo-error-code") is { } code => FromCode(code),
            RpcException { StatusCode: StatusCode.Unknown } => (Outcome.Unknown, "UnhandledServerException"),
            OrdoRejectedException rejected => (Outcome.Failed, $"{rejected.ErrorCode}"),
            OrdoUnavailableException => (Outcome.Failed, nameof(OrdoErrorCode.Unavailable)),
            OrdoOutcomeUnknownException => (Outcome.Unknown, nameof(OrdoErrorCode.OutcomeUnknown)),
            _ when IsConnectError(error) => (Outcome.Failed, null),
            HttpRequestException or RpcException or IOException or SocketException or AuthenticationException => (
                Outcome.Unknown,
                null
            ),
            OperationCanceledException or TimeoutException => (Outcome.Unknown, null),
            _ => null,
        };

    /// <summary>Runs requests whose failure is normal during faults, and returns whether they succeeded.</summary>
    public static async Task<bool> TryAsync(Func<Task> requests)
    {
        try
        {
            await requests();
            return true;
        }
        catch (Exception error) when (Classify(error) is not null)
        {
            return false;
        }
    }

    private static bool IsConnectError(Exception error) =>
        error.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    private static (Outcome, string) FromCode(string text)
    {
        if (
            !Enum.TryParse<OrdoErrorCode>(
                text.Replace("-", "", StringComparison.Ordinal),
                ignoreCase: true,
                out var code
            )
        )
        {
            return (Outcome.Unknown, text);
        }

        return (code == OrdoErrorCode.OutcomeUnknown ? Outcome.Unknown : Outcome.Failed, $"{code}");
    }
}
