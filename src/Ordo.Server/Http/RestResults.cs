using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The response of a route that returns JSON, or an error.</summary>
internal sealed class JsonResult<T>(OperationResult<T> result) : IResult, IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(T), [RestJson.ContentType])
        );

    public Task ExecuteAsync(HttpContext httpContext)
    {
        if (result.IsError)
        {
            httpContext.Response.WriteProblem(result.Error);
        }
        else
        {
            httpContext.Response.WriteJson(result.Value);
        }

        return Task.CompletedTask;
    }
}

/// <summary>The response of a route that returns status 204, or an error.</summary>
internal sealed class NoContentResult(OperationError? error) : IResult, IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status204NoContent, typeof(void)));

    public Task ExecuteAsync(HttpContext httpContext)
    {
        if (error is null)
        {
            httpContext.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        else
        {
            httpContext.Response.WriteProblem(error);
        }

        return Task.CompletedTask;
    }
}
