"""
With a replica:       kvctl exec --engine postgres --hold -- python3 manage.py test
On a single database: SINGLE_DATABASE=1 DATABASE_URL=postgres://… python3 manage.py test
"""
import os
import sys

from django.core.management import execute_from_command_line

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "settings")
execute_from_command_line(sys.argv)
