using Microsoft.AspNetCore.Http;
using Ordo.Server.Http;
using Ordo.Server.Operations;

namespace Ordo.Server.Access;

/// <summary>
/// Writes the response to a denied request. REST clients get problem details, and gRPC clients get a status.
/// </summary>
internal static class DenialResponse
{
    private const string GrpcContentType = "application/grpc";

    public static Task WriteAsync(HttpContext context, OperationError denial)
    {
        var response = context.Response;
        if (context.Request.ContentType?.StartsWith(GrpcContentType, StringComparison.Ordinal) != true)
        {
            response.WriteProblem(denial);
            return Task.CompletedTask;
        }

        response.ContentType = GrpcContentType; // A gRPC response that consists of headers only.
        response.Headers.GrpcStatus = $"{(int)denial.Definition.GrpcStatus}";
        response.Headers.GrpcMessage = Uri.EscapeDataString(denial.Message);
        foreach (var trailer in denial.ToProblem().ToRpcException().Trailers)
        {
            response.Headers[trailer.Key] = trailer.IsBinary
                ? Convert.ToBase64String(trailer.ValueBytes)
                : trailer.Value;
        }

        return Task.CompletedTask;
    }
}
