using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Access;

namespace Ordo.Server.FlowControl;

/// <summary>Reserves memory for an HTTP or gRPC call, and runs the rest of the pipeline in the call's flow.</summary>
internal sealed class CallFlowMiddleware(RequestDelegate next, FlowController controller)
{
    /// <summary>Adds the middleware. A second instance only moves calls out of the anonymous flow.</summary>
    public static void Use(IApplicationBuilder app, FlowController controller) =>
        app.Use(next => new CallFlowMiddleware(next, controller).InvokeAsync);

    private Task InvokeAsync(HttpContext context)
    {
        var previous = context.Features.Get<CallMemory>();
        if (previous is not null && previous.Flow != controller.Anonymous.Ordinary)
        {
            return next(context);
        }

        var (user, flow) = Classify(context);
        if (previous?.Flow == flow)
        {
            return next(context);
        }

        var connection = context.Features.Get<LimitedConnection>();
        connection?.AssignTo(user);
        if (connection is { IsEvicted: true })
        {
            // The client would not get the reply, so the request must have no effect.
            context.Abort();
            return Task.CompletedTask;
        }

        previous?.Dispose();
        if (TryReserve(context, user, flow) is not { } reservation)
        {
            return DenialResponse.WriteAsync(context, FlowController.BusyError);
        }

        var abort = reservation.Evicted.UnsafeRegister(
            static context =>
                ((HttpContext)context!).Drop("The member is short of memory, and this caller holds the most."),
            context
        );
        var memory = new CallMemory(flow, reservation, abort);
        context.Features.Set(memory);
        context.Response.RegisterForDispose(memory);
        return RunInFlowAsync(context, memory);
    }

    private (UserFlows User, Flow Flow) Classify(HttpContext context)
    {
        var caller = context.GetCaller();
        if (context.Request.Path.Value is "/health/live" or "/health/ready" or "/grpc.health.v1.Health/Check")
        {
            // A health check must work even if the clients of a cluster without users hold all slots.
            var owner = caller.User is null ? controller.Anonymous : controller.GetFlows(caller);
            return (owner, owner.Priority);
        }

        var user = controller.GetFlows(caller);
        var hasPriority = user != controller.Anonymous && context.FindOperation() is { HasPriority: true };
        return (user, hasPriority ? user.Priority : user.Ordinary);
    }

    private FairPool.Reservation? TryReserve(HttpContext context, UserFlows user, Flow flow)
    {
        var bytes = CallMemory.BaseBytes + HttpMetering.MeasureHeaders(context);
        FairPool.Reservation reservation;
        bool isReserved;
        if (user == controller.Anonymous)
        {
            // Anonymous callers share these flows. One could fill the pool with calls that never end. A new call
            // therefore evicts the oldest call of the busiest address. Rounding makes all ordinary calls equally large.
            reservation = flow.Memory.Open((flow, context.GetCaller().Address));
            reservation.Add(bytes - (bytes % (CallMemory.BaseBytes / 4)));
            isReserved = !reservation.IsEvicted;
        }
        else
        {
            reservation = flow.OpenReservation();
            isReserved = reservation.TryAdd(bytes);
        }

        if (!isReserved)
        {
            reservation.Dispose();
            return null;
        }

        return reservation;
    }

    private async Task RunInFlowAsync(HttpContext context, CallMemory memory)
    {
        // An operation does little before it waits for the member, or for a turn in which to parse a large body.
        var isOperation = context.FindOperation() is not null;
        if (!isOperation)
        {
            await memory.Flow.WaitForTurn();
        }

        memory.Flow.Join();
        await next(context);

        // Operations reserve memory for their replies. Other endpoints leave theirs unflushed, to be counted here.
        if (!isOperation)
        {
            memory.HoldReply(context.Response.BodyWriter.UnflushedBytes);
        }

        // Without a context, Kestrel finishes the response in this turn instead of on another thread.
        SynchronizationContext.SetSynchronizationContext(null);
    }
}
