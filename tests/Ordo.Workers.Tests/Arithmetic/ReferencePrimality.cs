namespace Ordo.Workers.Tests.Arithmetic;

/// <summary>Simple reference algorithms that share no code with the implementation under test.</summary>
internal static class ReferencePrimality
{
    /// <summary>Runs the sieve of Eratosthenes. Element n of the result is true if n is prime.</summary>
    public static bool[] SieveUpTo(int limit)
    {
        var isPrime = new bool[limit + 1];
        isPrime.AsSpan(2).Fill(true);
        for (var divisor = 2; divisor * divisor <= limit; divisor++)
        {
            for (var multiple = divisor * divisor; isPrime[divisor] && multiple <= limit; multiple += divisor)
            {
                isPrime[multiple] = false;
            }
        }

        return isPrime;
    }

    public static bool IsPrimeByTrialDivision(uint number)
    {
        if (number < 4)
        {
            return number > 1;
        }

        for (ulong divisor = 2; divisor * divisor <= number; divisor++)
        {
            if (number % divisor == 0)
            {
                return false;
            }
        }

        return true;
    }
}
