namespace Ordo.Client;

/// <summary>Turns the rejections that a caller expects into results.</summary>
internal static class Rejections
{
    /// <summary>Waits for a call, and returns false if it is rejected with one of the expected errors.</summary>
    public static async Task<bool> TryAsync(Task call, params OrdoErrorCode[] expectedErrors)
    {
        try
        {
            await call.ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (expectedErrors.Contains(rejection.ErrorCode))
        {
            return false;
        }
    }
}
