using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>
/// Checks the caller's credentials and permission with <see cref="Caller.AdmitAsync"/> before an endpoint runs.
/// </summary>
/// <remarks>
/// Each operation also checks the permission, but only after the request body has been read. This earlier check keeps a
/// client without permission from filling the member's buffers. The permission is needed on the name in
/// the route parameter <c>{name}</c>. A route without that parameter needs the permission on all names.
/// </remarks>
/// <param name="isLocalRead">Returns whether a request can be answered without a quorum.</param>
internal sealed class AdmissionRequirement(Permission permission, Func<HttpContext, bool> isLocalRead)
    : AuthorizationHandler<AdmissionRequirement, HttpContext>,
        IAuthorizationRequirement
{
    protected override async Task HandleRequirementAsync(
        AuthorizationHandlerContext context,
        AdmissionRequirement requirement,
        HttpContext resource
    )
    {
        var name = resource.Request.RouteValues["name"] as string ?? "";
        if (await resource.GetCaller().AdmitAsync(permission, name, isLocalRead(resource)) is { } denial)
        {
            // ASP.NET Core drops the failure reasons if the user is not authenticated. The denial is therefore stored
            // in the request's features, where DenialResultHandler reads it.
            resource.Features.Set(denial);
            return;
        }

        context.Succeed(this);
    }
}
