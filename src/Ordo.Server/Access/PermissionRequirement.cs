using Microsoft.AspNetCore.Http;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Operations;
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

    private static string GetTargetName(HttpContext context) =>
        RestRoute.Find(context)?.TargetParameter is { } parameter
            ? RequestBinder.UnescapeDots($"{context.Request.RouteValues[parameter]}")
            : "";
}
