@node "%~dp0kvctl" %*
