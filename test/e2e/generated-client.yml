# For openapi-python-client: do not format the generated code.
post_hooks: []
