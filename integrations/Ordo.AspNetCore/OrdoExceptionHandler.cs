using System.Globalization;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;

namespace Ordo.AspNetCore;

/// <summary>Logs a failed call to Ordo and writes its <see cref="OrdoProblem"/>.</summary>
internal sealed partial class OrdoExceptionHandler(ILogger<OrdoExceptionHandler> logger) : IExceptionHandler
{
    private const string RetryAfterSeconds = "1";

    public async ValueTask<bool> TryHandleAsync(
        HttpContext httpContext,
        Exception exception,
        CancellationToken cancellationToken
    )
    {
        if (OrdoProblem.Find(exception) is not { } problem)
        {
            return false;
        }

        // ASP.NET Core does not log an exception that a handler has handled.
        var level = problem.Status >= StatusCodes.Status500InternalServerError ? LogLevel.Error : LogLevel.Information;
        LogFailure(level, exception, problem.Status, problem.Code);
        if (problem.Status == StatusCodes.Status503ServiceUnavailable)
        {
            httpContext.Response.Headers.RetryAfter = RetryAfterSeconds;
        }

        var details = new ProblemDetails
        {
            Status = problem.Status,
            Detail = problem.Detail,
            Extensions = { ["code"] = problem.Code },
        };
        if (problem.Date is { } date)
        {
            details.Extensions["date"] = date.ToString("O", CultureInfo.InvariantCulture);
        }

        await TypedResults.Problem(details).ExecuteAsync(httpContext).ConfigureAwait(false);
        return true;
    }

    [LoggerMessage(EventId = 1, Message = "A call to Ordo failed. Responding with {Status} ({Code}).")]
    private partial void LogFailure(LogLevel level, Exception failure, int status, string code);
}
