namespace Ordo.TestKit;

/// <summary>
/// Thrown when a test cannot start because another program took its port, or because a child process could not be
/// created. Such a failure is unrelated to the code under test, so it is the only failure that is retried.
/// </summary>
public sealed class TestSetupException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>
/// The only automatic retry in the test suite. It repeats the set-up of a test, never the test itself.
/// </summary>
public static class TestSetup
{
    private const int MaxAttempts = 3;

    /// <summary>
    /// Runs <paramref name="start"/>, and runs it again if it throws a <see cref="TestSetupException"/>.
    /// </summary>
    /// <param name="start">Chooses new ports and starts something. It must clean up after itself when it fails.</param>
    public static async Task<T> RetryOnSetupFailureAsync<T>(Func<Task<T>> start)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await start();
            }
            catch (TestSetupException failure) when (attempt < MaxAttempts)
            {
                TestKitHost.Current.WriteLine($"Retrying test set-up: {failure.Message}");
            }
        }
    }
}
