using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Access;
using Ordo.Server.Runtime;

namespace Ordo.Server.Admission;

/// <summary>Admits an HTTP or gRPC call, and runs the rest of the pipeline in the call's flow.</summary>
internal sealed class CallAdmissionMiddleware(RequestDelegate next, AdmissionControl admission)
{
    /// <summary>Adds the middleware. A second instance only moves calls out of the anonymous flow.</summary>
    public static void Use(IApplicationBuilder app, AdmissionControl admission) =>
        app.Use(next => new CallAdmissionMiddleware(next, admission).InvokeAsync);

    public static bool IsHealthCheck(HttpRequest request) =>
        request.Path.Value is "/health/live" or "/health/ready" or "/grpc.health.v1.Health/Check";

    private Task InvokeAsync(HttpContext context)
    {
        var previous = context.Features.Get<CallMemory>();
        var flow = previous is null || previous.Flow == admission.Anonymous ? Classify(context) : previous.Flow;
        if (previous?.Flow == flow)
        {
            return next(context);
        }

        previous?.Dispose();
        if (TryReserve(context, flow) is not { } reservation)
        {
            return DenialResponse.WriteAsync(context, AdmissionControl.BusyError);
        }

        var abort = reservation.Evicted.UnsafeRegister(static context => ((HttpContext)context!).Abort(), context);
        var memory = new CallMemory(flow, reservation, abort);
        context.Features.Set(memory);
        context.Response.RegisterForDispose(memory);
        return RunInFlowAsync(context, memory);
    }

    private Flow Classify(HttpContext context)
    {
        var caller = context.GetCaller();
        if (IsHealthCheck(context.Request))
        {
            return caller.User is null ? admission.HealthChecks : admission.GetPriorityFlow(caller);
        }

        return context.FindOperation() is { HasPriority: true }
            ? admission.GetPriorityFlow(caller)
            : admission.GetFlow(caller);
    }

    private FairPool.Reservation? TryReserve(HttpContext context, Flow flow)
    {
        var bytes = CallMemory.BaseBytes + ConnectionMiddleware.MeasureHeaders(context);
        FairPool.Reservation reservation;
        bool isAdmitted;
        if (flow == admission.Anonymous || flow == admission.HealthChecks)
        {
            // Anonymous callers share these flows. One could fill the pool with calls that never end. A new call
            // therefore evicts the oldest call of the busiest address. Rounding makes all ordinary calls equally large.
            reservation = flow.Memory.Open(context.GetCaller().Address ?? IPAddress.None);
            reservation.Add(bytes - (bytes % (CallMemory.BaseBytes / 4)));
            isAdmitted = !reservation.IsEvicted;
        }
        else
        {
            reservation = flow.OpenReservation();
            isAdmitted = reservation.TryAdd(bytes);
        }

        if (!isAdmitted)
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
