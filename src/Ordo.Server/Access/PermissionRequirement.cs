using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>
/// Checks the caller's credentials and permission with <see cref="Caller.AuthorizeAsync"/> before an endpoint runs.
/// </summary>
/// <remarks>
/// Each operation also checks the permission, but only after the request body has been read. This earlier check keeps a
/// client without permission from filling the member's buffers. The permission is needed on the name in
/// the <see cref="RestRoute.TargetParameter"/>. Other routes need the permission on all names.
/// </remarks>
/// <param name="isLocalRead">Returns whether a request can be answered without a quorum.</param>
internal sealed class PermissionRequirement(Permission permission, Func<HttpContext, bool> isLocalRead)
{
    /// <summary>Returns null if the request may proceed.</summary>
    public ValueTask<OperationError?> CheckAsync(HttpContext context)
    {
        if (context.FindOperation() is InitializeOperation)
        {
            return context.GetCaller().AuthorizeInitializationAsync();
        }

        var name = permission == Permission.None ? "" : GetTargetName(context);
        return context.GetCaller().AuthorizeAsync(permission, name, isLocalRead(context));
    }

    /// <summary>Records a user's REST request that was forbidden before it could reach its operation.</summary>
    public static async Task AuditIfAdministrativeAsync(HttpContext context, OperationError denial)
    {
        if (denial.Code != OrdoErrorCode.Forbidden || RestRoute.Find(context) is not { Operation: var operation })
        {
            return;
        }

        // The body is never read, so classify an empty request of the same type.
        var emptyRequest = operation.Rpc.InputType.Parser.ParseFrom(ByteString.Empty);
        if (operation.Audit?.Invoke(emptyRequest, null) is not null)
        {
            var request = context.Request;
            var subject = new AuditSubject(
                $"{request.RouteValues["topic"] ?? request.RouteValues["name"]}",
                $"{request.Method} {request.Path}"
            );
            var member = context.RequestServices.GetRequiredService<OperationHost>().Member;
            await member.AuditLog.WriteAsync(context.GetCaller(), operation, subject, denial);
        }
    }

    private static string GetTargetName(HttpContext context) =>
        RestRoute.Find(context)?.TargetParameter is { } parameter ? $"{context.Request.RouteValues[parameter]}" : "";
}
