using System.Net;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using Grpc.Core;
using Ordo.Client;
using Ordo.Protocol.V1;

namespace Ordo.Protocol;

/// <summary>Creates a <see cref="Problem"/>, and carries it in the details of a gRPC status.</summary>
/// <remarks>The details follow https://google.aip.dev/193.</remarks>
internal static class Problems
{
    /// <summary>Repeats the error code for gRPC libraries that cannot decode status details.</summary>
    public const string CodeTrailer = "ordo-error-code";

    private const string ErrorDomain = "ordo";

    /// <summary>Describes an error with the status and kind from the <see cref="ErrorTable"/>.</summary>
    /// <param name="code">The error code.</param>
    /// <param name="detail">What failed, and what to do.</param>
    /// <param name="httpStatus">A more specific status than that of the code.</param>
    public static Problem Create(OrdoErrorCode code, string detail, int? httpStatus = null)
    {
        var definition = ErrorTable.Get(code);
        using var status = new HttpResponseMessage((HttpStatusCode)(httpStatus ?? definition.HttpStatus));
        return new Problem
        {
            Status = (int)status.StatusCode,
            Title = status.ReasonPhrase,
            Code = definition.WireCode,
            Kind = definition.Kind,
            Detail = detail,
        };
    }

    public static RpcException ToRpcException(this Problem problem)
    {
        var grpcStatus = ErrorTable.TryParse(problem.Code, out var code)
            ? ErrorTable.Get(code).GrpcStatus
            : StatusCode.Unknown;
        var info = new ErrorInfo { Reason = problem.Code.Replace('-', '_').ToUpperInvariant(), Domain = ErrorDomain };
        var status = new Google.Rpc.Status
        {
            Code = (int)grpcStatus,
            Message = problem.Detail,
            Details = { Any.Pack(info), Any.Pack(problem) },
        };
        var exception = status.ToRpcException();
        exception.Trailers.Add(CodeTrailer, problem.Code);
        return exception;
    }

    /// <summary>Returns the error that a member has sent, or null if the failure comes from the transport.</summary>
    public static Problem? FindProblem(this RpcException exception)
    {
        try
        {
            return exception.GetRpcStatus()?.GetDetail<Problem>();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
