namespace Sampan.SqlTransactions;

/// <summary>Finds the statements that change data in the SQL of <c>SqlQuery</c> and <c>FromSql</c>.</summary>
internal static class RawQueries
{
    /// <summary>Returns whether SQL is more than a query. What its functions do is unknown.</summary>
    public static bool CanChange(string sql)
    {
        var tokens = Split(sql);
        for (var i = 0; i < tokens.Count; i++)
        {
            var previous = i == 0 ? ";" : tokens[i - 1];
            if (IsChange(previous, tokens[i], next: tokens.ElementAtOrDefault(i + 1)))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsChange(string previous, string token, string? next)
    {
        if (previous is ";")
        {
            return token is not ("SELECT" or "WITH" or "VALUES" or "TABLE" or "SHOW" or "(" or ";");
        }

        // Such a word is the name of a column, a parameter or a function.
        if (previous is "." or "@" or "[" or "AS" || next is "(")
        {
            return false;
        }

        // INTO also stands for INSERT, MERGE and REPLACE. FOR UPDATE and FOR NO KEY UPDATE only lock.
        return token is "INTO" or "DELETE" || (token is "UPDATE" && previous is not ("FOR" or "KEY"));
    }

    // Returns the words in upper case, and the first character of each other token. It skips comments.
    private static List<string> Split(ReadOnlySpan<char> sql)
    {
        List<string> tokens = [];
        while (!(sql = sql.TrimStart()).IsEmpty)
        {
            var length = LengthOfToken(sql);
            if (sql is not (['-', '-', ..] or ['/', '*', ..]))
            {
                tokens.Add(sql[..(IsInWord(sql[0]) ? length : 1)].ToString().ToUpperInvariant());
            }

            sql = sql[length..];
        }

        return tokens;
    }

    private static int LengthOfToken(ReadOnlySpan<char> sql) => sql switch
    {
        ['-', '-', ..] => EndOf(sql, start: 2, "\n"),
        ['/', '*', ..] => EndOf(sql, start: 2, "*/"),
        ['$', '$', ..] => EndOf(sql, start: 2, "$$"),
        ['\'' or '"' or '`', ..] => EndOf(sql, start: 1, sql[..1]),
        _ => Math.Max(1, LengthOfWord(sql)),
    };

    private static int EndOf(ReadOnlySpan<char> sql, int start, ReadOnlySpan<char> mark) =>
        sql[start..].IndexOf(mark) is var at and >= 0 ? start + at + mark.Length : sql.Length;

    private static int LengthOfWord(ReadOnlySpan<char> sql)
    {
        var length = 0;
        while (length < sql.Length && IsInWord(sql[length]))
        {
            length++;
        }

        return length;
    }

    private static bool IsInWord(char letter) => char.IsLetterOrDigit(letter) || letter == '_';
}
